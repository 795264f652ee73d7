/** The arguments of `createEmbeddedEngine`, and their checks. */
import type {
  BulkChannelProvider,
  Clock,
  Defaulted,
  FencingLeases,
  Logger,
  NodeId,
  Random,
} from '@mycelium/interface'
import { checkFactory, checkReleasedOptions, type Shape } from '@mycelium/interface/arguments'
import type { ConnectionFailures } from '@mycelium/interface/net'
import { CHANNEL_PROVIDER_METHODS, LANES_INIT, LEASE_PROVIDER_METHODS } from '../argument-shapes.ts'
import { readBootId } from './boot-id.ts'
import { SLOW_MS } from '../constants.ts'
import type { OpenBlocks } from '../replica/replica-folder.ts'
import type { DataPathChoice, LanesInit } from '../data-path.ts'
import { WORD } from '../wire.ts'

export interface EmbeddedEngineDeps {
  /**
   * Any node that can open a channel for `storage/` can read, write and erase every local replica.
   */
  readonly channels: BulkChannelProvider
  readonly leases: FencingLeases
  /** The clock of `leases`, against which `validUntil` is checked. Both have the same default. */
  readonly clock: Clock
  readonly random: Random
  /** @default openSnapshotVolume */
  readonly openBlocks?: OpenBlocks
  /** Returns the stored format of a local replica's next snapshot, as for `openSnapshotVolume`. */
  readonly snapshotFormat?: () => 1 | 2
  readonly logger?: Logger
  /** Learns of each node that offers a lane, but whose addresses cannot be reached. */
  readonly laneFailures?: ConnectionFailures
}

export interface EmbeddedEngineInit {
  /** This node's id in `channels` and `leases`. */
  readonly self: NodeId
  /** The directory for replicas and sockets. It is created with mode 0700. */
  readonly folder: string
  /**
   * The timeout after which an unresponsive replica is dropped from the in-sync set, from 100 to
   * 600,000. With a shorter one, writes wait less for a failed replica. With a longer one, a busy
   * replica has to catch up less often.
   *
   * @default 5_000
   */
  readonly slowMs?: number
  /**
   * An id that changes whenever the directory may have lost unflushed writes.
   * @default the kernel's boot id
   */
  readonly boot?: string
  /**
   * `auto` uses the native path if it is available. With `native`, `start` rejects if it is not.
   * @default 'auto'
   */
  readonly dataPath?: 'auto' | DataPathChoice['kind']
  /**
   * Without lanes, owners on other nodes reach this node's replicas only by the TypeScript path.
   */
  readonly lanes?: LanesInit
  /**
   * The space that the file `reserve` holds back, so volumes can open and discard on a full disk; 0
   * to 64 MiB. It takes at most a sixteenth of the file system.
   *
   * @default 0
   */
  readonly reserveBytes?: number
}

const DEPS: Partial<Shape<EmbeddedEngineDeps>> = {
  channels: CHANNEL_PROVIDER_METHODS,
  leases: LEASE_PROVIDER_METHODS,
  clock: 'object?',
  openBlocks: 'function?',
  snapshotFormat: 'function?',
  logger: 'object?',
}
const INIT: Shape<EmbeddedEngineInit> = {
  self: 'string',
  folder: 'string',
  slowMs: 'number?',
  boot: 'string?',
  dataPath: 'string?',
  lanes: 'object?',
  reserveBytes: 'number?',
}

export type Config = EmbeddedEngineInit & { readonly slowMs: number; readonly boot: string }

/** Checks the arguments, and applies the defaults to `init`. */
export function resolveConfig(
  deps: Defaulted<EmbeddedEngineDeps>,
  init: EmbeddedEngineInit,
): Config {
  checkFactory('createEmbeddedEngine', [deps, DEPS], [init, INIT])
  if (init.lanes) checkReleasedOptions('lanes', init.lanes, LANES_INIT)
  const { slowMs = SLOW_MS, boot = readBootId(), reserveBytes = 0 } = init
  if (!(slowMs >= 100 && slowMs <= 600_000))
    throw new RangeError(`slowMs must be in 100..600000, got ${slowMs}`)
  if (boot === '' || !WORD.test(boot))
    throw new RangeError(`boot must be 1 to 36 letters, digits, _ and -, got ${boot}`)
  if (![undefined, 'auto', 'native', 'typescript'].includes(init.dataPath))
    throw new RangeError(`dataPath must be auto, native or typescript, got ${init.dataPath}`)
  if (!(Number.isInteger(reserveBytes) && reserveBytes >= 0 && reserveBytes <= 2 ** 26))
    throw new RangeError(`reserveBytes must be in 0..${2 ** 26}, got ${reserveBytes}`)
  return { ...init, slowMs, boot }
}
