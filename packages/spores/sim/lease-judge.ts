/** Checks fencing leases in true time: who acts, under which epoch, and what the log says. */
import assert from 'node:assert/strict'
import type { Clock, LeaseView, MonotonicMs } from '@mycelium/interface'
import { decodeLeaseEntry, type LeaseEntry } from '@mycelium/lease/core'
import type { Coverage, Trace } from '@mycelium/simulator'

/** One grant as its holder believes in it. */
export interface Claim {
  readonly name: string
  readonly holder: string
  readonly epoch: bigint
  /** Of the machine, also when the process is frozen or dead: its guard goes on. */
  readonly clock: Pick<Clock, 'now'>
  /** By that clock. */
  validUntil: MonotonicMs
  /** What the lease protects has stopped before. */
  isOver: boolean
}

/** What the log says of one name, of all groups. */
interface Written {
  /** Newest of each group. */
  readonly entries: Map<string, LeaseEntry>
  epochMax: bigint
  /** Versions before each grant; by epoch. */
  readonly grants: Map<bigint, { readonly holder: string; readonly before: bigint }>
  /** Nobody has claimed what was handed over. `at`: when that was asked for, or before. */
  handedOver: { readonly to: string; readonly at: MonotonicMs; readonly ttlMs: number } | undefined
}

/** The clock of a grantor may be too fast by half a per cent, and shows whole milliseconds. */
const FAST_CLOCK = 1.005
const ROUNDING_MS = 2

export class LeaseJudge {
  readonly #clock: Clock
  readonly #coverage: Coverage
  readonly #trace: Trace
  readonly #claims = new Set<Claim>()
  readonly #written = new Map<string, Written>()
  readonly #granted = new Map<string, bigint>()
  readonly #acted = new Map<string, bigint>()
  /** When holders stopped, to hand over or for another reason, by name and epoch. */
  readonly #askedAt = new Map<string, MonotonicMs>()
  /** Versions of records, which are all different. */
  readonly #versions = new Map<string, bigint>()
  readonly #versionMin = new Map<string, bigint>()
  grants = 0

  constructor(deps: { readonly clock: Clock; readonly coverage: Coverage; readonly trace: Trace }) {
    this.#clock = deps.clock
    this.#coverage = deps.coverage
    this.#trace = deps.trace
  }

  // ---- the log

  /** A group begins with an entry. */
  began(group: string, value: Uint8Array): void {
    const entry = decodeLeaseEntry(value)
    this.#of(entry.name).entries.set(group, entry)
  }

  /** An entry about a name was applied for the first time. */
  written(group: { readonly name: string; readonly epochFloor: bigint }, value: Uint8Array): void {
    const entry = decodeLeaseEntry(value)
    const { name, epoch, version, holder, record } = entry
    const written = this.#of(name)
    const last = written.entries.get(group.name)
    written.entries.set(group.name, entry)
    this.#versions.set(Buffer.from(record).toString(), version)
    this.#trace.add(`${this.#clock.now()} written ${name} ${epoch} ${version} ${holder}`)
    if (last !== undefined) {
      assert.ok(version > last.version, `${name}: version ${last.version} became ${version}`)
      assert.ok(epoch >= last.epoch, `${name}: epoch ${last.epoch} became ${epoch}`)
    }
    if (epoch === last?.epoch) this.#goesOn(written, last, entry)
    else this.#begins(written, entry, { last, floor: group.epochFloor })
  }

  #of(name: string): Written {
    const found = this.#written.get(name)
    if (found !== undefined) return found
    const written = { entries: new Map(), epochMax: 0n, grants: new Map(), handedOver: undefined }
    this.#written.set(name, written)
    return written
  }

  /** The same grant: an update, a release, or who it was handed over to claims it. */
  #goesOn(written: Written, last: LeaseEntry, entry: LeaseEntry): void {
    const { name, epoch, holder } = entry
    const isRelease = holder === undefined
    assert.ok(isRelease || holder === last.holder, `${name}: epoch ${epoch} has two holders`)
    if (isRelease || last.token.length > 0) return
    written.handedOver = undefined
    written.grants.set(epoch, { holder: holder ?? '', before: last.version })
    this.#coverage.hit('hand-over claimed')
  }

  #begins(
    written: Written,
    entry: LeaseEntry,
    { last, floor }: { readonly last: LeaseEntry | undefined; readonly floor: bigint },
  ): void {
    const { name, epoch, holder = '', ttlMs, token } = entry
    assert.ok(epoch > written.epochMax, `${name}: epoch ${epoch} after ${written.epochMax}`)
    assert.ok(epoch > floor, `${name}: epoch ${epoch} is not above the floor ${floor}`)
    written.epochMax = epoch
    const now = this.#clock.now()
    const { handedOver } = written
    if (handedOver !== undefined && handedOver.to !== holder) {
      const until = handedOver.at + handedOver.ttlMs / FAST_CLOCK - ROUNDING_MS
      assert.ok(now >= until, `${name}: ${holder} came between a hand-over to ${handedOver.to}`)
    }
    const before = last?.version ?? 0n
    written.handedOver = undefined
    const at = this.#askedAt.get(`${name} ${last?.epoch}`) ?? 0
    if (token.length === 0) written.handedOver = { to: holder, at, ttlMs }
    else written.grants.set(epoch, { holder, before: before < floor ? before + floor : before })
  }

  // ---- holders

  /** @param expected - the version that its acquisition was bound to */
  granted(claim: Claim, expected: bigint | undefined): void {
    const { name, holder, epoch } = claim
    this.#note('granted', claim)
    const before = this.#granted.get(name) ?? 0n
    assert.ok(epoch > before, `${name}: ${holder} has epoch ${epoch} after ${before}`)
    this.#granted.set(name, epoch)
    const grant = this.#of(name).grants.get(epoch)
    assert.equal(grant?.holder, holder, `${name}: epoch ${epoch} of ${holder} is not in the log`)
    if (expected !== undefined) {
      this.#coverage.hit('granted on condition')
      assert.equal(grant?.before, expected, `${name}: epoch ${epoch} in spite of its condition`)
    }
    this.#claims.add(claim)
    this.#alone(claim)
    this.grants++
  }

  extended(claim: Claim, validUntil: MonotonicMs): void {
    assert.ok(validUntil > claim.validUntil, `${claim.name}: validity shrank`)
    // A guard that went off has killed it: nothing brings that back.
    assert.ok(claim.clock.now() < claim.validUntil, `${claim.name}: extended when it was over`)
    claim.validUntil = validUntil
    this.#note('extended', claim)
    this.#alone(claim)
  }

  /** What the lease protects has stopped. */
  ended(claim: Claim): void {
    claim.isOver = true
    this.#claims.delete(claim)
    this.#askedAt.set(`${claim.name} ${claim.epoch}`, this.#clock.now())
    this.#note('ended', claim)
  }

  /** Who may act now. */
  get holders(): ReadonlySet<string> {
    return new Set([...this.#claims].filter(isActing).map(({ holder }) => holder))
  }

  /** The holder does something that others see. */
  acts(claim: Claim): void {
    const { name, holder, epoch } = claim
    this.#coverage.hit('acted')
    assert.ok(isActing(claim), `${name}: ${holder} acts after its lease was over`)
    this.#alone(claim)
    const newest = this.#acted.get(name) ?? 0n
    assert.ok(epoch >= newest, `${name}: ${holder} acts with epoch ${epoch} after ${newest}`)
    this.#acted.set(name, epoch)
  }

  #alone(claim: Claim): void {
    for (const other of this.#claims) {
      if (!isActing(other)) this.#claims.delete(other)
      else if (other !== claim && other.name === claim.name && isActing(claim)) {
        assert.fail(
          `${claim.name}: ${claim.holder} (epoch ${claim.epoch}) and ${other.holder} ` +
            `(epoch ${other.epoch}) both act at ${this.#clock.now()}`,
        )
      }
    }
  }

  // ---- readers

  /** Reads that begin now must show this at least. */
  versionMin(name: string): bigint {
    return this.#versionMin.get(name) ?? 0n
  }

  updated(name: string, record: Uint8Array): void {
    const version = this.#versions.get(Buffer.from(record).toString())
    assert.ok(version !== undefined, `${name}: an update is not in the log`)
    this.#atLeast(name, version)
  }

  /** @param versionMin - of the moment when the read began */
  read({ name, version }: LeaseView, versionMin: bigint): void {
    this.#coverage.hit('lease read')
    assert.ok(version >= versionMin, `${name}: read version ${version} after ${versionMin}`)
    this.#atLeast(name, version)
  }

  #atLeast(name: string, version: bigint): void {
    if (version > this.versionMin(name)) this.#versionMin.set(name, version)
  }

  #note(what: string, { name, holder, epoch, validUntil }: Claim): void {
    this.#trace.add(`${this.#clock.now()} ${what} ${name} ${holder} ${epoch} ${validUntil}`)
  }
}

function isActing({ isOver, clock, validUntil }: Claim): boolean {
  return !isOver && clock.now() < validUntil
}
