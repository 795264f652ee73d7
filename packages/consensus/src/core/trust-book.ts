/**
 * Tracks the members' trust. The log accepts only results and evidence that change a standing.
 * Gains are limited per day and losses by pardons, so nobody can flood it.
 */
import type { NodeId, UnixMs } from '@mycelium/interface'
import { DAY_MS, EVIDENCE_DAYS, TRUST_POINTS_MAX } from '../constants.ts'
import { integer, list, oneOf, optional, pair, struct, text, type Codec } from '../wire.ts'
import { AHEAD_MS_MAX, type ConductClaim, type ConductFinding, type Verdict } from './claim.ts'
import type { LogGenesis } from './lineage.ts'
import type { MemberChange } from './members.ts'
import { dayOf, firstStanding, STANDING, standingAfter, TRUST_FOUNDER, TRUST_NEW } from './trust.ts'
import type { Standing, TrustCause } from './trust.ts'

interface Moment {
  readonly height: number
  readonly time: UnixMs
  /** The index of an entry in that height. */
  readonly index?: number | undefined
}

export interface Point extends Required<Moment> {
  readonly cause: TrustCause
  readonly trust: number
}

export interface TrustState {
  readonly pages: readonly (readonly [Standing, readonly Point[]])[]
  /** The findings that have been counted, each kept until it would be too old anyway. */
  readonly marks: readonly (readonly [string, UnixMs])[]
  /** The first height of each recent day, which dates votes, since they carry no time. */
  readonly days: readonly (readonly [number, number])[]
}

const POINT = struct<Point>({
  height: integer(),
  time: integer(),
  index: optional(integer()),
  cause: oneOf('founder', 'admitted', 'agreed', 'contradicted', 'lied', 'idle', 'pardoned'),
  trust: integer(),
})

export const TRUST_STATE: Codec<TrustState> = struct<TrustState>({
  pages: list(pair(STANDING, list(POINT, TRUST_POINTS_MAX)), Infinity),
  marks: list(pair(text(256), integer()), Infinity),
  days: list(pair(integer(), integer()), EVIDENCE_DAYS + 1),
})

const EVIDENCE_MS = EVIDENCE_DAYS * DAY_MS
const markOf = ({ cause, node, occasion }: ConductFinding): string => `${cause} ${node} ${occasion}`

export class TrustBook {
  /** The standings that the last height changed. */
  changed: Standing[] = []
  /**
   * Each node's standing and history. Former members stay, so rejoining does not clear a record.
   */
  readonly #pages: Map<NodeId, TrustState['pages'][number]>
  readonly #marks: Map<string, UnixMs>
  #days: TrustState['days']

  constructor({ founders, foundedAt, previous }: LogGenesis, kept: TrustState | undefined) {
    this.#pages = new Map(kept?.pages.map((page) => [page[0].node, page]))
    this.#marks = new Map(kept?.marks)
    this.#days = kept?.days ?? []
    if (kept !== undefined) return
    for (const standing of previous?.standings ?? []) {
      this.#pages.set(standing.node, [{ ...standing, pardonedHeight: 0 }, []])
    }
    for (const { signer } of founders) {
      const standing = this.standingOf(signer) ?? firstStanding(signer, TRUST_FOUNDER, foundedAt)
      this.#write(standing, 'founder', { height: 0, time: foundedAt })
    }
  }

  snapshot(): TrustState {
    return { pages: [...this.#pages.values()], marks: [...this.#marks], days: this.#days }
  }

  standingOf(node: NodeId): Standing | undefined {
    return this.#pages.get(node)?.[0]
  }

  pointsOf(node: NodeId): readonly Point[] {
    return this.#pages.get(node)?.[1] ?? []
  }

  judge(claim: ConductClaim, members: readonly NodeId[], moment: Moment): Verdict {
    const { height = moment.height, time = moment.time } = claim
    const oldest = this.#days.find(([day]) => day >= dayOf(moment.time) - EVIDENCE_DAYS)
    if (height < (oldest?.[1] ?? moment.height)) return 'expired'
    if (time < moment.time - EVIDENCE_MS) return 'expired'
    if (time > moment.time + AHEAD_MS_MAX) return 'superseded'
    return this.#counting(claim, members, moment).length > 0 ? 'now' : 'superseded'
  }

  beginHeight(members: readonly NodeId[], { height, time }: Moment): void {
    this.changed = []
    const today = dayOf(time)
    if (today === this.#days.at(-1)?.[0]) return
    this.#days = [...this.#days.filter(([day]) => day >= today - EVIDENCE_DAYS), [today, height]]
    for (const [mark, until] of this.#marks) if (until < time) this.#marks.delete(mark)
    for (const node of members) this.#change(node, 'idle', { height, time })
  }

  apply(claim: ConductClaim, members: readonly NodeId[], moment: Moment): void {
    for (const { node, cause } of this.#counting(claim, members, moment)) {
      this.#change(node, cause, moment)
    }
    for (const finding of claim.findings) {
      this.#marks.set(markOf(finding), moment.time + AHEAD_MS_MAX + EVIDENCE_MS)
    }
  }

  /**
   * Applies a membership change.
   * @param members - the members before it
   */
  changeMembers(change: MemberChange, members: readonly NodeId[], moment: Moment): void {
    if (change.type === 'pardon') this.#change(change.node, 'pardoned', moment)
    if (change.type !== 'seat' || members.includes(change.seat.signer)) return
    const fresh = firstStanding(change.seat.signer, TRUST_NEW, moment.time)
    const former = this.standingOf(fresh.node) ?? fresh
    this.#write({ ...former, trust: Math.min(former.trust, TRUST_NEW) }, 'admitted', moment)
  }

  #counting(
    { findings, height = Infinity, time = Infinity }: ConductClaim,
    members: readonly NodeId[],
    moment: Moment,
  ): ConductFinding[] {
    return findings.filter((finding) => {
      const standing = this.standingOf(finding.node)
      if (standing === undefined || !members.includes(finding.node)) return false
      const isPardoned = height <= standing.pardonedHeight || time <= standing.pardonedAt
      const isMarked = (this.#marks.get(markOf(finding)) ?? -1) >= moment.time
      return !isPardoned && !isMarked && standingAfter(standing, finding.cause, moment) !== standing
    })
  }

  #change(
    node: NodeId,
    cause: ConductFinding['cause'] | 'idle' | 'pardoned',
    moment: Moment,
  ): void {
    const before = this.standingOf(node)
    const after = before && standingAfter(before, cause, moment)
    if (after !== undefined && after !== before) this.#write(after, cause, moment)
  }

  #write(standing: Standing, cause: TrustCause, { height, time, index }: Moment): void {
    const { node, trust } = standing
    const points = [...this.pointsOf(node), { height, time, index, cause, trust }]
    this.#pages.set(node, [standing, points.slice(-TRUST_POINTS_MAX)])
    this.changed.push(standing)
  }
}
