/**
 * Bugs that this or similar systems have had. Each is reintroduced alone, and the simulation must
 * find it.
 */
export interface KnownBug {
  readonly name: string
  /** The path, relative to `packages/`. */
  readonly file: string
  /** The text to replace, which occurs once in the file. */
  readonly right: string
  readonly wrong: string
  /** A seed that found the bug. Others may find it too. */
  readonly seed: number
  /** A second patch that the first needs to have an effect, in the same file or package. */
  readonly also?: { readonly file?: string; readonly right: string; readonly wrong: string }
  /**
   * The simulation that finds the bug. With a package's name, it is in the package of `file`.
   * @default 'primary'
   */
  readonly simulation?:
    | 'primary'
    | 'store'
    | 'lists'
    | 'pair'
    | 'pair-stalls'
    | 'gossip'
    | 'gossip-scale'
    | 'seeds'
    | 'authority'
    | 'services'
    | 'discovery'
    | 'address-store'
    | 'lease/leases'
    | 'fabric/mdns'
    | 'fabric/promotion'
}

const SERVER = 'spores/src/core/server/primary-server.ts'
const LEADER_LEASES = 'spores/src/core/server/leader-leases.ts'
const TABLE_LEASE = 'lease/src/core/table-lease.ts'
const EXTENSIONS = 'spores/src/core/server/leader-extensions.ts'
const SESSIONS = 'spores/src/core/state/sessions.ts'

export const KNOWN_BUGS: readonly KnownBug[] = [
  {
    name: 'a renewal is answered without a quorum round',
    seed: 5,
    file: LEADER_LEASES,
    right: 'if (mustConfirm) this.#ports.confirm(one)',
    wrong: 'if (mustConfirm) one()',
  },
  {
    name: 'a lease that renews late can be seized',
    file: TABLE_LEASE,
    right: '&& termsOf(token).lasts',
    wrong: '&& termsOf(token).renewsLate === true',
    seed: 1,
    simulation: 'lease/leases',
  },
  {
    name: 'a late renewal counts if the lease is free again',
    file: TABLE_LEASE,
    right: 'if (!isCurrent ||',
    wrong: 'if (!entry.holder && termsOf(claim.token).renewsLate) return true\nif (!isCurrent ||',
    seed: 49,
    simulation: 'lease/leases',
  },
  {
    name: 'a late renewal is refused although nobody else has the lease',
    file: TABLE_LEASE,
    right: 'return entry.epoch > floor\n',
    wrong: 'return now < lease.expiresAt\n',
    seed: 11,
    simulation: 'lease/leases',
  },
  {
    name: 'a renewal waits for a pending update',
    file: 'lease/src/core/durable-gate.ts',
    right: "isRenewal ? 'grant' : 'any'",
    wrong: "'any'",
    seed: 1,
    simulation: 'lease/leases',
  },
  {
    name: 'a new leader does not count leases as renewed',
    seed: 15,
    file: LEADER_LEASES,
    right: 'new LeaseTable(leases, now,',
    wrong: 'new LeaseTable(leases, now - 60_000,',
  },
  {
    name: 'a new leader takes charge before an entry of its term is applied',
    seed: 27,
    file: SERVER,
    right: 'const isOwn = isLeader && term === ownTerm',
    wrong: 'const isOwn = isLeader && term <= ownTerm',
  },
  {
    name: 'renewals are counted by a clock that stood still while the leader was frozen',
    seed: 43,
    file: 'spores/sim/sim-replica.ts',
    right: 'server.leaseFrame(from, frame, now)',
    wrong: 'server.leaseFrame(from, frame, (this as { turnAt?: number }).turnAt ?? now)',
    also: {
      right: '  #turn(): void {\n',
      wrong: '  #turn(): void {\n    Object.assign(this, { turnAt: this.#now })\n',
    },
  },
  {
    name: 'epochs are not above the floor after a restore',
    seed: 24,
    file: LEADER_LEASES,
    right: '{ epochFloor, waitersMax',
    wrong: '{ epochFloor: 0n, waitersMax',
  },
  {
    name: 'leases are granted at once after a restore',
    seed: 18,
    file: 'spores/src/core/server/lease-gate.ts',
    right: 'this.#opensAt = now + LEASE_TTL_MS_MAX',
    wrong: 'this.#opensAt = now',
  },
  {
    name: 'versions of leases go back after a restore',
    seed: 54,
    file: 'lease/src/core/lease-set.ts',
    right: 'return unknownEntry(name, this.#epochFloor)',
    wrong: 'return unknownEntry(name, 0n)',
  },
  {
    name: 'a time to live goes on after its end was proposed',
    seed: 142,
    file: 'spores/src/core/server/ttl-clocks.ts',
    right: 'if (ttlMs === undefined || this.#ending.has(id)) return false',
    wrong: 'if (ttlMs === undefined) return false',
  },
  {
    name: 'times to live are over at once for a new leader',
    seed: 5,
    file: 'spores/src/core/server/ttl-clocks.ts',
    right: 'for (const [id, ttlMs] of leases) this.#endsAt.set(id, now + ttlMs)',
    wrong: 'for (const [id] of leases) this.#endsAt.set(id, now)',
  },
  {
    name: 'results of sessions are not kept',
    seed: 5,
    file: SESSIONS,
    right: 'if (before?.sequence === at.sequence) return before.result',
    wrong: 'if (before?.sequence === -at.sequence) return before.result',
  },
  {
    name: 'the result of the lowest open operation is dropped with those below',
    seed: 22,
    file: SESSIONS,
    right: 'results[0].sequence < answeredBelow',
    wrong: 'results[0].sequence <= answeredBelow',
  },
  {
    name: 'a poll misses a revision before the next question',
    seed: 2,
    file: 'spores/src/core/state/key-value-history.ts',
    right: 'return { batches, next: this.#revision + 1 }',
    wrong: 'return { batches, next: this.#revision + 2 }',
  },
  {
    name: 'a deposed leader answers a linearizable read by itself',
    seed: 23,
    file: SERVER,
    right: 'if (!request.isLinearizable) return',
    wrong: 'if (!request.isLinearizable || this.#leadership.isLeader) return',
  },
  {
    name: 'a holder counts validity from the answer',
    seed: 47,
    file: 'lease/src/core/lease-holder.ts',
    right: '  #onRenewed(sentAt: MonotonicMs, now: MonotonicMs): void {\n',
    wrong: '  #onRenewed(sentAt: MonotonicMs, now: MonotonicMs): void {\n    sentAt = now\n',
  },
  {
    name: 'a member that restarts reads changes that are compacted',
    seed: 5,
    file: 'spores/src/core/server/watch-server.ts',
    right: 'first = compactRevision',
    wrong: 'first += 0n',
  },
  {
    name: 'a state that is restored twice makes the same revisions twice',
    seed: 35,
    file: 'spores/src/core/state/primary-state.ts',
    right: 'Math.max(revision + 1, generation * REVISIONS_PER_GENERATION)',
    wrong: 'revision + REVISIONS_PER_GENERATION',
  },
  {
    name: 'of two groups of one generation, the greater name wins',
    seed: 1,
    file: 'spores/src/group/rival-groups.ts',
    right: 'return yields(own, other) ?',
    wrong: 'return other.group > own.group ?',
  },
  {
    name: 'a group that has shrunk to one voter yields to a rival',
    seed: 1,
    file: 'spores/src/group/rival-groups.ts',
    right: 'if (voter === raft.id) return isSolo',
    wrong: 'if (voter === raft.id) return true',
  },
  {
    name: 'a new leader adds its uptime to the time of the store',
    seed: 4,
    file: EXTENSIONS,
    right: '(this.#ports.state.extensions?.timeMs ?? 0) - now',
    wrong: 'this.#ports.state.extensions?.timeMs ?? 0',
    simulation: 'store',
  },
  {
    name: 'the TTL of a key counts from the last logged time',
    seed: 1,
    file: EXTENSIONS,
    right: '{ ...operation, atMs: Math.floor(now + this.#offsetMs) }',
    wrong: 'operation',
    simulation: 'store',
  },
  {
    name: 'an increment removes the TTL of its key',
    seed: 1,
    file: 'spores/src/core/state/plan-operation.ts',
    right: ': history.expiryOf(key)',
    wrong: ': 0',
    simulation: 'store',
  },
  {
    name: 'a snapshot loses the TTLs of keys',
    seed: 2,
    file: 'spores/src/core/state/primary-state.ts',
    right: 'restoreExpiries(expiries)',
    wrong: 'restoreExpiries([])',
    simulation: 'store',
  },
]
