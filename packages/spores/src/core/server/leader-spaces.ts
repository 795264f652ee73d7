/**
 * Key spaces at the leader. It enables them, keeps older versions out of the group from then on,
 * and times their leases. An older version would skip their entries and could not read the
 * snapshot.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { SUPPORTED_FRESH_MS, REASON_BYTES_MAX, UNSUPPORTED_FRESH_MS } from '../../constants.ts'
import type { Command, PrimaryAnswer, PrimaryRequest } from '../protocol/model.ts'
import { TtlClocks } from './ttl-clocks.ts'
import { encodeSpaceChange } from '../spaces/change-codec.ts'
import type { Spaces } from '../spaces/spaces.ts'
import { NOT_LEADER } from '../protocol/outcomes.ts'

export type SpacesRequest = Extract<PrimaryRequest, { type: 'spaces' | 'space-lease' }>

export interface LeaderSpacesPorts {
  /** Returns the key spaces, or undefined if they are not enabled. */
  spaces(): Spaces | undefined
  /** Returns the other nodes that are replicas or candidates. */
  replicas(now: MonotonicMs): readonly NodeId[]
  /** Asks a node whether its version supports key spaces. No response counts as false. */
  probe(node: NodeId, settle: (isAble: boolean) => void): void
  propose(command: Command, settle: (kind: 'applied' | 'dropped' | 'unknown') => void): void
  confirm(settle: (isConfirmed: boolean) => void): void
}

const DONE: PrimaryAnswer = { type: 'done' }

export class LeaderSpaces {
  readonly #ports: LeaderSpacesPorts
  readonly #probes = new Map<NodeId, { isAble?: boolean; readonly at: MonotonicMs }>()
  /** The lease timers, which exist while this replica is in charge. */
  #clocks: TtlClocks | undefined
  #countedSerial = 0n
  #isOpening = false

  constructor(ports: LeaderSpacesPorts) {
    this.#ports = ports
  }

  takeCharge(now: MonotonicMs): void {
    const spaces = this.#ports.spaces()
    const serials = [...(spaces?.granted.keys() ?? [])]
    const leases = serials.map((serial) => [serial, this.#ttlMsOf(serial) ?? 0] as const)
    this.#clocks = new TtlClocks(leases, now, (serial) => this.#ttlMsOf(serial) !== undefined)
    this.#countedSerial = spaces?.lastSerial ?? 0n
  }

  lost(): void {
    this.#clocks = undefined
    this.#isOpening = false
  }

  /** Returns whether a node may become a replica. */
  admits(node: NodeId, now: MonotonicMs): boolean {
    return (!this.#isOpening && this.#ports.spaces() === undefined) || this.#isAble(node, now)
  }

  /** Returns whether a node supports key spaces. It is false while the probe is pending. */
  #isAble(node: NodeId, now: MonotonicMs): boolean {
    for (const [one, { isAble, at }] of this.#probes) {
      const freshMs = isAble === false ? UNSUPPORTED_FRESH_MS : SUPPORTED_FRESH_MS
      if (now - at >= freshMs) this.#probes.delete(one)
    }
    const known = this.#probes.get(node)
    if (known !== undefined) return known.isAble === true
    const probe: { isAble?: boolean; at: MonotonicMs } = { at: now }
    this.#probes.set(node, probe)
    this.#ports.probe(node, (isAble) => (probe.isAble = isAble))
    return false
  }

  request(request: SpacesRequest, answer: (what: PrimaryAnswer) => void, now: MonotonicMs): void {
    if (request.type === 'spaces' && !request.isWanted) return answer(DONE)
    const clocks = this.#clocks
    if (clocks === undefined) return answer(NOT_LEADER)
    if (request.type === 'spaces') return this.#open(answer, now)
    this.#ports.confirm((isConfirmed) => {
      if (!isConfirmed || this.#clocks !== clocks) return answer(NOT_LEADER)
      this.#countNew(clocks, now)
      const lease = this.#ports.spaces()?.get(request.space)?.leases.get(request.lease)
      if (lease === undefined) return answer({ type: 'space-lease' })
      const { serial, ttlSeconds } = lease
      if (request.isRenewal) clocks.keepAlive(serial, ttlSeconds * 1_000, now)
      const endsAt = clocks.endOf(serial)
      if (endsAt === undefined) return answer({ type: 'space-lease' })
      const leftMs = Math.round(Math.min(Math.max(0, endsAt - now), ttlSeconds * 1_000))
      answer({ type: 'space-lease', time: { ttlSeconds, leftMs } })
    })
  }

  #open(answer: (what: PrimaryAnswer) => void, now: MonotonicMs): void {
    if (this.#isOpening || this.#ports.spaces() !== undefined) return answer(DONE)
    const unable = this.#ports.replicas(now).filter((node) => !this.#isAble(node, now))
    if (unable.length > 0) {
      const who = unable.join(', ').slice(0, REASON_BYTES_MAX / 4)
      const reason = `update, start or remove these nodes, which are older or unreachable: ${who}`
      return answer({ type: 'failed', why: { code: 'refused', reason } })
    }
    this.#isOpening = true
    this.#ports.propose({ type: 'open-spaces' }, (kind) => {
      if (kind === 'dropped') this.#isOpening = false
      answer(DONE)
    })
  }

  tick(now: MonotonicMs): void {
    const clocks = this.#clocks
    if (clocks === undefined) return
    this.#countNew(clocks, now)
    for (const serial of clocks.due(now)) {
      const { space, lease } = this.#ports.spaces()?.granted.get(serial) ?? {}
      if (space === undefined || lease === undefined) continue
      const bytes = encodeSpaceChange({
        space,
        ticket: 0,
        change: { type: 'expire', lease, serial },
      })
      this.#ports.propose({ type: 'server', operation: { type: 'space', bytes } }, (kind) => {
        if (kind === 'applied') clocks.ended(serial)
        else if (kind === 'dropped') clocks.retry(serial)
      })
    }
  }

  #countNew(clocks: TtlClocks, now: MonotonicMs): void {
    while (this.#countedSerial < (this.#ports.spaces()?.lastSerial ?? 0n)) {
      const ttlMs = this.#ttlMsOf(++this.#countedSerial)
      if (ttlMs !== undefined) clocks.granted(this.#countedSerial, ttlMs, now)
    }
  }

  #ttlMsOf(serial: bigint): number | undefined {
    const spaces = this.#ports.spaces()
    const place = spaces?.granted.get(serial)
    const lease = place && spaces?.get(place.space)?.leases.get(place.lease)
    return lease && lease.ttlSeconds * 1_000
  }
}
