import { checkRange, type Defaulted } from '@mycelium/interface'
import { checkFactory, checkType, type Shape } from '@mycelium/interface/arguments'
import type { CoreInit, DriverInit } from './core/driver-ports.ts'
import type { Snapshot } from './core/types.ts'
import type { RaftMemberDeps, RaftMemberInit } from './member-types.ts'
import { GROUP_BYTES_MAX, OVERHEAD_BYTES } from './peer-wire.ts'
import { SNAPSHOT_BYTES_MAX, WIRE_BYTES_MAX } from './wire.ts'

/** The smallest usable message size of a transport. Below it, headers would dominate. */
const TRANSPORT_BYTES_MIN = 4_096
/** The bytes reserved for an append's header: sender, recipient and previous entry. */
const APPEND_OVERHEAD_BYTES = 512
const APPEND_BYTES_DEFAULT: number = 2 ** 20

const INIT: Shape<RaftMemberInit> = {
  group: 'string|bytes',
  bootstrap: 'object?',
  stateBytesMax: 'number?',
  tickMs: 'number?',
  sharesWakeUps: 'boolean?',
  applyCountMax: 'number?',
  proposalsMax: 'number?',
  snapshotEntries: 'number?',
  snapshotBytes: 'number?',
  keptEntries: 'number?',
  keptBytes: 'number?',
  electionTicks: 'number?',
  heartbeatTicks: 'number?',
  appendBytesMax: 'number?',
  applyingBytesMax: 'number?',
  uncommittedBytesMax: 'number?',
  inflightCountMax: 'number?',
  inflightBytesMax: 'number?',
  preVote: 'boolean?',
  checkQuorum: 'boolean?',
  stepsDownOnRemoval: 'boolean?',
  leaderAppliesUnstable: 'boolean?',
  reads: 'string?',
}

export interface MemberConfig {
  readonly group: Uint8Array
  readonly bootstrap: Snapshot | undefined
  readonly stateBytesMax: number
  readonly driver: DriverInit
  readonly core: CoreInit
}

/**
 * Validates `init` and fills in defaults.
 * @throws {RangeError} if a value or the transport's message size is out of range
 */
export function resolveMemberInit<Result>(
  deps: Defaulted<RaftMemberDeps<Result>>,
  init: RaftMemberInit,
): MemberConfig {
  const shape = { transport: ['send'], log: ['append'], machine: ['apply'] }
  checkFactory('createRaftMember', [deps, shape], [init, INIT])
  const { messageBytesMax } = deps.transport
  if (messageBytesMax < TRANSPORT_BYTES_MIN) {
    throw new RangeError(
      `transport.messageBytesMax must be at least ${TRANSPORT_BYTES_MIN}, got ${messageBytesMax}`,
    )
  }
  const {
    group,
    bootstrap,
    stateBytesMax = WIRE_BYTES_MAX,
    tickMs,
    sharesWakeUps,
    applyCountMax,
    proposalsMax,
    snapshotEntries,
    snapshotBytes,
    keptEntries,
    keptBytes,
    ...core
  } = init
  checkRange('stateBytesMax', stateBytesMax, [0, SNAPSHOT_BYTES_MAX])
  const bytes = typeof group === 'string' ? new TextEncoder().encode(group) : group.slice()
  if (bytes.byteLength < 1 || bytes.byteLength > GROUP_BYTES_MAX) {
    throw new RangeError(`group must have 1..${GROUP_BYTES_MAX} bytes, got ${bytes.byteLength}`)
  }
  // An append should fit in one transport message, unless a single entry is larger.
  const room = messageBytesMax - OVERHEAD_BYTES - APPEND_OVERHEAD_BYTES
  const driver = {
    tickMs,
    sharesWakeUps,
    applyCountMax,
    proposalsMax,
    snapshotEntries,
    snapshotBytes,
    keptEntries,
    keptBytes,
  }
  return {
    group: bytes,
    bootstrap,
    stateBytesMax,
    driver: withoutUndefined(driver),
    core: {
      appendBytesMax: Math.min(APPEND_BYTES_DEFAULT, room),
      // A transport queues at least this much per peer. More would be dropped and resent.
      inflightBytesMax: 3 * messageBytesMax,
      ...core,
      isAsync: true,
      forwardsProposals: false,
    },
  }
}

function withoutUndefined<T extends object>(value: T): { [Key in keyof T]: NonNullable<T[Key]> } {
  const known = Object.entries(value).filter(([, one]) => one !== undefined)
  return Object.fromEntries(known) as { [Key in keyof T]: NonNullable<T[Key]> }
}

/** The maximum size of a proposal's data. */
export const ENTRY_BYTES_MAX: number = 16 * 2 ** 20

export function checkProposal(data: Uint8Array, settle: unknown): void {
  checkType('data', data, 'bytes')
  checkType('settle', settle, 'function')
  if (data.length < 1 || data.length > ENTRY_BYTES_MAX) {
    throw new RangeError(`data must have 1..${ENTRY_BYTES_MAX} bytes, got ${data.length}`)
  }
}
