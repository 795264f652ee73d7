import { KnownError } from '@mycelium/interface/errors'

/** The peer of `bench net` failed or responded incorrectly. */
export class NetBenchError extends KnownError<typeof NetBenchError> {
  static readonly kind = { name: 'NetBenchError', code: 'ERR_NODE_NET_BENCH' } as const
}
