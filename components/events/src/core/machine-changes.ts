/** Turns what a voter sees of the other machines into events. */
import type { NewEvent } from '@mycelium/component/core'
import type { MachineFacts } from './facts.ts'

/** A machine that is away for less than this has only restarted its daemon or a connection. */
export const AWAY_MS_MIN = 3_000
/** A leader that is missing for less than this is only being elected. */
export const LEADERLESS_MS_MIN = 10_000
/** How long a drained machine whose id was revoked may take to get its name back under a new id. */
export const NEW_KEY_MS_MAX = 60_000

/** An event, and how long ago it began. */
export interface Change extends NewEvent {
  readonly agoMs: number
}

interface Watched {
  readonly name: string
  /** When it was first missed. */
  missedAt?: number
  isReported?: boolean
  isDrained?: boolean
  /** When it was first found to be no member, and the members of that moment. */
  removal?: { readonly at: number; readonly members: readonly string[] }
}

export class MachineChanges {
  readonly #self: string
  /** The machines that this node has reached since it started. */
  readonly #machines = new Map<string, Watched>()
  #leader = { isThere: false, since: Infinity }
  #isCutOff = false

  constructor(self: string) {
    this.#self = self
  }

  step(machines: readonly MachineFacts[], hasLeader: boolean, now: number): Change[] {
    if (hasLeader !== this.#leader.isThere) this.#leader = { isThere: hasLeader, since: now }
    return [
      ...this.#ofMajority(now),
      ...machines.flatMap((machine) => this.#ofMachine(machine, now)),
      ...this.#ofRemoved(machines, now),
    ]
  }

  #ofMajority(now: number): Change[] {
    const agoMs = now - this.#leader.since
    const isCutOff = !this.#leader.isThere && agoMs >= LEADERLESS_MS_MIN
    if (isCutOff === this.#isCutOff) return []
    this.#isCutOff = isCutOff
    const subject = this.#self
    const [type, message] = isCutOff
      ? ['majority.lost', `${subject} lost the majority of the voters.`]
      : ['majority.regained', `${subject} reached a majority of the voters again.`]
    return [{ type, subject, message, isTrouble: isCutOff, agoMs }]
  }

  #ofMachine({ node: subject, name, isReachable, drain }: MachineFacts, now: number): Change[] {
    const watched = this.#machines.get(subject)
    if (isReachable) {
      this.#machines.set(subject, { name, isDrained: drain !== undefined })
      const message = `${name} is reachable again.`
      return watched?.isReported ? [{ type: 'machine.back', subject, message, agoMs: 0 }] : []
    }
    if (watched && drain !== undefined) watched.isDrained = true
    if (watched === undefined || watched.isReported) return []
    watched.missedAt ??= now
    // Without a majority, this node may be the one that is cut off.
    const { isThere, since } = this.#leader
    if (!isThere || now - Math.max(since, watched.missedAt) < AWAY_MS_MIN) return []
    watched.isReported = true
    const isTrouble = drain === undefined
    const message = `${watched.name} ${isTrouble ? 'became unreachable' : 'was switched off'}.`
    const agoMs = now - watched.missedAt
    return [{ type: 'machine.unreachable', subject, message, isTrouble, agoMs }]
  }

  /** A drained machine that replaces its key joins under a new id, which then takes its name. */
  #ofRemoved(machines: readonly MachineFacts[], now: number): Change[] {
    const members = machines.map(({ node }) => node)
    const removed = [...this.#machines].filter(([node]) => !members.includes(node))
    return removed.flatMap(([subject, watched]) => {
      const { name, isDrained } = watched
      const removal = (watched.removal ??= { at: now, members })
      const agoMs = now - removal.at
      const heir = machines.find((one) => one.name === name && removal.members.includes(one.node))
      if (isDrained && !heir && agoMs < NEW_KEY_MS_MAX) return []
      this.#machines.delete(subject)
      if (isDrained && heir)
        return {
          type: 'machine.new-key',
          subject: heir.node,
          message: `${name} has a new key.`,
          agoMs,
        }
      const message = `${name} is no longer a machine of the network.`
      return { type: 'machine.removed', subject, message, agoMs }
    })
  }
}
