/**
 * Divides one machine's memory among the guests that it hosts, in either role. ADR 139 has the
 * reasons.
 *
 * Each guest with a ceiling has a share: what it needs, then what it wants for a burst, and then an
 * equal part of the rest. Shares change freely. A grant follows its share, but it grows only into
 * memory that no other guest has, and it shrinks only to what the guest says that it still holds.
 *
 * A cold guest claims only where it runs. Where it waits, the ledger itself keeps a grant of what
 * it needs, with which it boots at once.
 */
import type { NodeId } from '@mycelium/interface'
import { type MemoryClaim, type MemoryGrant, STEP_MEBIBYTES, stepDown } from './memory-claims.ts'
import {
  BURST_MEBIBYTES,
  FREE_MEBIBYTES_MIN,
  type GuestSize,
  type HostRole,
  isCold,
  isElastic,
  keptBeside,
  leastGrant,
  memoryFor,
  overheadOf,
  STAGING_MEBIBYTES_MAX,
} from './vm-memory.ts'

/** What idle guests do not get, so that a guest that wakes or boots need not wait for them. */
const POOL_MEBIBYTES = 512
/** A smaller change is not worth a message, unless a guest waits for memory. */
const CHANGE_MEBIBYTES_MIN = 3 * STEP_MEBIBYTES
const BURST_MEBIBYTES_MIN = 4
/** What a short machine must regain, so that its warning does not come and go. */
const RECOVERY_MEBIBYTES = 128

export interface LedgerGuest extends GuestSize {
  readonly id: string
  readonly role: HostRole
  /** True if its host process is older than this ledger, and so may hold all of its size. */
  readonly isInherited: boolean
  /** Whether the host process of a cold guest lacks the lease. Absent while that is not known. */
  readonly isWaiting?: boolean | undefined
}

/** What a guest uses on this machine, in MiB. */
export interface GuestUse {
  readonly ram: number
  readonly processes: number
}

export interface MachineUse {
  readonly memoryMebibytes: number
  readonly availableMebibytes: number
  /** By the id of the VM. */
  readonly guests: ReadonlyMap<string, GuestUse>
}

interface Entry {
  guest: LedgerGuest
  granted: number
  /** True while `granted` is only a guess of what an inherited guest holds. */
  isSilent: boolean
  /** True for a cold guest with a ceiling that does not run here. */
  isWaiting: boolean
  /** Its last known need: from a claim, or from its active host's offer while it waits. */
  needed?: number | undefined
  /** The last claim, with the gaps filled, and the answer to it. */
  claim?: MemoryClaim
  told?: MemoryGrant | undefined
}

interface Division {
  readonly shares: ReadonlyMap<Entry, number>
  readonly burstMebibytes: number
}

const sumOf = <Item>(items: readonly Item[], valueOf: (item: Item) => number): number =>
  items.reduce((sum, item) => sum + valueOf(item), 0)

export class MemoryLedger {
  readonly #self: NodeId
  #entries = new Map<string, Entry>()
  /** The machine's memory without what it keeps from its guests. */
  #usableMebibytes = 0
  #availableMebibytes = Infinity
  /** True if the machine was short at its last measurement. */
  #wasShort = false

  constructor(self: NodeId) {
    this.#self = self
  }

  /** Sets the guests that run or wait here. The grants of all others end. */
  setGuests(guests: readonly LedgerGuest[]): void {
    const entries = guests.map((guest) => {
      const { isInherited } = guest
      const fresh = { guest, granted: 0, isSilent: isInherited, isWaiting: !isInherited }
      const entry: Entry = this.#entries.get(guest.id) ?? fresh
      const isUnknown = isInherited && entry === fresh
      if (isUnknown || !isElastic(guest)) entry.granted = guest.memoryMebibytes
      entry.guest = guest
      entry.isWaiting = isCold(guest) && isElastic(guest) && (guest.isWaiting ?? entry.isWaiting)
      if (entry.isWaiting) releaseSurplus(entry)
      return [guest.id, entry] as const
    })
    this.#entries = new Map(entries)
  }

  /** Takes a measurement. Whatever is used outside the grants is kept from the guests. */
  measured({ memoryMebibytes, availableMebibytes, guests }: MachineUse): void {
    const inGrants = sumOf([...this.#entries.values()], ({ guest, granted }) => {
      const { ram = 0, processes = 0 } = guests.get(guest.id) ?? {}
      if (!isElastic(guest)) return Math.min(ram + processes, memoryFor(guest, guest.role))
      return Math.min(ram, granted) + Math.min(processes, overheadOf(guest))
    })
    const outside = memoryMebibytes - availableMebibytes - inGrants
    this.#usableMebibytes = memoryMebibytes - keptBeside(outside)
    this.#availableMebibytes = availableMebibytes
    this.#wasShort = this.isShort
    this.#grantToWaiting()
  }

  /** Answers a claim. Returns undefined if it is outdated, or its guest's grant is not known. */
  claim(id: string, claim: MemoryClaim): MemoryGrant | undefined {
    const entry = this.#entries.get(id)
    if (entry === undefined || entry.isWaiting || isStale(claim, entry.claim)) return undefined
    const { guest, isSilent } = entry
    // The whole size is a safe guess of an inherited grant, but the guest must not take it for one.
    if (claim.heldMebibytes === undefined && isSilent) return undefined
    const isColdBoot = isCold(guest) && claim.heldMebibytes === 0
    if (isSilent && isElastic(guest) && (isColdBoot || !claim.holders.includes(this.#self)))
      entry.granted = 0
    const formerMebibytes = isColdBoot ? entry.needed : undefined
    entry.isSilent = false
    entry.claim = { ...claim, heldMebibytes: claim.heldMebibytes ?? entry.granted }
    if (claim.neededMebibytes !== undefined)
      entry.needed = Math.max(claim.neededMebibytes, formerMebibytes ?? 0)
    entry.told = this.#grantFor(entry, this.#divide())
    entry.granted = entry.told.grantedMebibytes
    this.#grantToWaiting()
    return { ...entry.told, ...(formerMebibytes && { formerMebibytes }) }
  }

  /** Returns the ids of the guests that should claim again, since the answer would be another. */
  outdated(): string[] {
    const division = this.#divide()
    const isStarved = (entry: Entry): boolean =>
      entry.granted < Math.min(division.shares.get(entry) ?? 0, wantedBy(entry))
    const isUrgent = this.#freeMebibytes < 0 || this.#elastic.some(isStarved)
    const differs = (one: number, other: number): boolean =>
      Math.abs(one - other) >= (isUrgent ? 1 : CHANGE_MEBIBYTES_MIN)
    const isOutdated = (entry: Entry): boolean => {
      const { told, guest } = entry
      if (told === undefined) return isElastic(guest) && !entry.isWaiting
      if (!isElastic(guest)) return told.grantedMebibytes + told.shareMebibytes < 2 * entry.granted
      const now = this.#grantFor(entry, division)
      return (
        differs(now.grantedMebibytes, told.grantedMebibytes) ||
        differs(now.shareMebibytes, told.shareMebibytes) ||
        now.burstMebibytes < told.burstMebibytes ||
        now.burstMebibytes > 2 * told.burstMebibytes
      )
    }
    return [...this.#entries].flatMap(([id, entry]) => (isOutdated(entry) ? id : []))
  }

  /** True if the machine cannot give its guests what they need, or has next to nothing left. */
  get isShort(): boolean {
    if (this.#availableMebibytes === Infinity) return false // It is not measured yet.
    const margin = this.#wasShort ? RECOVERY_MEBIBYTES : 0
    const isExhausted = this.#availableMebibytes < FREE_MEBIBYTES_MIN / 2 + margin
    if (this.#entries.size > 0 && isExhausted) return true
    return this.#elastic.length > 0 && this.#spareMebibytes < margin
  }

  hasGrant(id: string): boolean {
    return (this.#entries.get(id)?.granted ?? 0) > 0
  }

  /** Returns what a guest with a ceiling has told this machine that it needs. */
  neededBy(id: string): number | undefined {
    const entry = this.#entries.get(id)
    return entry?.isWaiting ? undefined : entry?.needed
  }

  get #elastic(): readonly Entry[] {
    return [...this.#entries.values()].filter(({ guest }) => isElastic(guest))
  }

  /** What is left for the RAM of the guests with a ceiling. */
  get #roomMebibytes(): number {
    const besides = ({ guest }: Entry): number =>
      isElastic(guest) ? overheadOf(guest) : memoryFor(guest, guest.role)
    return this.#usableMebibytes - sumOf([...this.#entries.values()], besides)
  }

  get #spareMebibytes(): number {
    return this.#roomMebibytes - sumOf(this.#elastic, leastOf)
  }

  /** A guest that has no grant yet takes nothing, or many that wait could block each other. */
  get #freeMebibytes(): number {
    const taken = ({ guest, granted }: Entry): number => granted || -overheadOf(guest)
    return this.#roomMebibytes - sumOf(this.#elastic, taken)
  }

  /** Returns the largest grant that the guest could have beside all others. */
  #roomFor({ guest, granted }: Entry): number {
    return this.#freeMebibytes + (granted || -overheadOf(guest))
  }

  #grantToWaiting(): void {
    for (const entry of this.#entries.values()) {
      if (!entry.isWaiting || entry.granted >= leastOf(entry)) continue
      const offered = offerOf(leastOf(entry), this.#roomFor(entry))
      if (offered >= (entry.granted || startOf(entry))) entry.granted = offered
    }
  }

  #divide(): Division {
    const entries = this.#elastic
    const shares = new Map(entries.map((entry) => [entry, leastOf(entry)]))
    const left = raise(shares, wantedBy, this.#spareMebibytes)
    const surplus = left - sumOf([...shares], ([entry, share]) => ceilingOf(entry) - share)
    raise(shares, ceilingOf, left - Math.min(POOL_MEBIBYTES, Math.max(0, -surplus)))
    const replicated = entries.filter(({ guest }) => !isCold(guest))
    const burst = (BURST_MEBIBYTES + Math.max(0, surplus)) / Math.max(1, replicated.length)
    const rounded = Math.max(BURST_MEBIBYTES_MIN, 2 ** Math.floor(Math.log2(burst)))
    return { shares, burstMebibytes: Math.min(rounded, STAGING_MEBIBYTES_MAX) }
  }

  #grantFor(entry: Entry, { shares, burstMebibytes }: Division): MemoryGrant {
    const { guest, granted, claim } = entry
    const shareMebibytes = shares.get(entry)
    if (shareMebibytes === undefined) {
      const burst = STAGING_MEBIBYTES_MAX
      return { grantedMebibytes: granted, shareMebibytes: granted, burstMebibytes: burst }
    }
    const fits = this.#roomFor(entry)
    const offered = offerOf(shareMebibytes, fits)
    const kept = isCold(guest) ? Math.min(granted, shareMebibytes) : 0
    const held = claim?.heldMebibytes || kept
    // A new standby, and a boot for which nothing was kept, get all that they need or nothing.
    const isPossible = held > 0 ? held <= Math.max(granted, fits) : offered >= startOf(entry)
    const otherwise = held > 0 ? granted : 0
    const grantedMebibytes = isPossible ? Math.max(held, offered) : otherwise
    return { grantedMebibytes, shareMebibytes, burstMebibytes }
  }
}

function isStale(claim: MemoryClaim, last: MemoryClaim | undefined): boolean {
  if (last === undefined) return false
  if (claim.epoch === last.epoch) return claim.serial <= last.serial
  return BigInt(claim.epoch) < BigInt(last.epoch)
}

/** Reduces the grant of a waiting guest, which holds nothing here, to its need. */
function releaseSurplus(entry: Entry): void {
  if (entry.isSilent) entry.granted = 0
  entry.isSilent = false
  entry.told = undefined
  entry.needed = entry.guest.neededMebibytes ?? entry.needed
  entry.granted = Math.min(entry.granted, leastOf(entry))
}

function offerOf(shareMebibytes: number, fits: number): number {
  return shareMebibytes <= fits ? shareMebibytes : stepDown(fits)
}

function ceilingOf(entry: Entry): number {
  return entry.isWaiting ? leastOf(entry) : entry.guest.memoryMebibytes
}

/** An inherited guest counts with its floor until it claims, so that it takes no other's cache. */
function leastOf({ guest, isSilent, needed }: Entry): number {
  return leastGrant({ ...guest, neededMebibytes: isSilent ? 0 : needed })
}

/** Returns the smallest first grant. A guest that has needed more can still boot with the usual. */
function startOf(entry: Entry): number {
  return Math.min(leastOf(entry), leastGrant({ ...entry.guest, neededMebibytes: undefined }))
}

function wantedBy(entry: Entry): number {
  return Math.min(ceilingOf(entry), Math.max(leastOf(entry), entry.claim?.wantedMebibytes ?? 0))
}

/** Raises all shares by equal amounts, each up to its limit. Returns what is left of `spare`. */
function raise(
  shares: Map<Entry, number>,
  limitOf: (entry: Entry) => number,
  spare: number,
): number {
  const gaps = [...shares]
    .map(([entry, share]) => ({ entry, share, gap: limitOf(entry) - share }))
    .toSorted((one, other) => one.gap - other.gap)
  let left = spare
  for (const [index, { entry, share, gap }] of gaps.entries()) {
    const part = Math.max(0, left) / (gaps.length - index)
    const added = gap <= part ? gap : stepDown(part)
    shares.set(entry, share + added)
    left -= added
  }
  return left
}
