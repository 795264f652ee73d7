import { KnownError } from '@mycelium/interface/errors'

/** The other end of a measurement does not do what it should. */
export class NetBenchError extends KnownError<typeof NetBenchError> {
  static readonly kind = { name: 'NetBenchError', code: 'ERR_NODE_NET_BENCH' } as const
}
