/** A network whose machines vote, run guests with standbys, and store one volume. */
import type { Random } from '@mycelium/interface'
import type { NamedLoss } from '../src/core/drain-steps.ts'
import type { HeldDuty } from '../src/core/losses.ts'

export interface ToyMachine {
  readonly node: string
  isOn: boolean
  boots: number
}

/** A guest or a volume. The first of a guest's `inSync` runs it. */
interface Replicated {
  readonly hosts: Set<string>
  inSync: string[]
}

interface Guest extends Replicated {
  /** True if it fits on no machines but its hosts, so that a drain cannot replace its standby. */
  readonly isPinned: boolean
}

export class ToyNetwork {
  readonly machines: readonly ToyMachine[]
  /** Counts the deaths, which no planned step can foresee. */
  deaths = 0
  readonly #guests: readonly Guest[]
  readonly #volume: Replicated

  constructor(random: Random) {
    const count = 3 + 2 * random.below(2)
    this.machines = Array.from({ length: count }, (_, at) => ({
      node: `m${at}`,
      isOn: true,
      boots: 0,
    }))
    const placed = (copies: number): Replicated => {
      const first = random.below(count)
      const hosts = Array.from({ length: copies }, (_, at) => `m${(first + at) % count}`)
      return { hosts: new Set(hosts), inSync: hosts }
    }
    this.#guests = [
      { ...placed(2), isPinned: false },
      { ...placed(2), isPinned: random.below(3) === 0 },
    ]
    this.#volume = placed(2)
  }

  get on(): string[] {
    return this.machines.filter(({ isOn }) => isOn).map(({ node }) => node)
  }

  get hasMajority(): boolean {
    return 2 * this.on.length > this.machines.length
  }

  switchOff(machine: ToyMachine): void {
    machine.isOn = false
    for (const one of [...this.#guests, this.#volume])
      one.inSync = one.inSync.filter((node) => node !== machine.node)
  }

  /** Brings one replica up to date. What has none in sync starts again from a disk. */
  sync(random: Random): void {
    const all = [...this.#guests, this.#volume]
    const one = all[random.below(all.length)]
    const late = this.on.find((node) => one?.hosts.has(node) && !one.inSync.includes(node))
    if (late !== undefined) one?.inSync.push(late)
  }

  /** What the `beforeLeaving` hooks report. */
  duties(node: string): HeldDuty<NamedLoss>[] {
    const { on } = this
    const duty = (
      name: string,
      holders: readonly string[],
      needed: number,
      candidates: string[],
    ) => {
      return {
        holders: [...holders],
        needed,
        candidates,
        waitsFor: name,
        loss: { name, message: name },
      }
    }
    const stored = on.filter((one) => this.#volume.hosts.has(one))
    return [
      duty('majority', on, (this.machines.length + 1) / 2, []),
      ...(this.#volume.hosts.has(node) ? [duty('volume', this.#volume.inSync, 1, stored)] : []),
      ...this.#hostedOn(node).flatMap((guest) => [
        duty('guest', guest.inSync.slice(0, 1), 1, this.#fitting(guest)),
        duty('standby', guest.inSync, 2, this.#fitting(guest)),
      ]),
    ]
  }

  /** What the `drain` hooks do. */
  move(node: string, closed: readonly string[]): void {
    for (const guest of this.#hostedOn(node)) {
      const open = this.#fitting(guest).filter((one) => !closed.includes(one))
      const spare = open.find((one) => !guest.hosts.has(one))
      if (spare && open.filter((one) => guest.hosts.has(one)).length < 2) guest.hosts.add(spare)
      guest.inSync.sort((a, b) => Number(closed.includes(a)) - Number(closed.includes(b)))
    }
  }

  /** What the `resume` hooks wait for. */
  waits(node: string): string[] {
    const own = [...this.#guests, this.#volume].filter(({ hosts }) => hosts.has(node))
    return own.every(({ inSync }) => inSync.includes(node)) ? [] : ['sync']
  }

  /** Names what is really lost without these machines, of which the first is being drained. */
  lostWithout(gone: readonly string[]): string[] {
    const [node = ''] = gone
    const left = (nodes: readonly string[]): number =>
      nodes.filter((one) => !gone.includes(one)).length
    const hosted = this.#hostedOn(node)
    return Object.entries({
      majority: 2 * left(this.on) <= this.machines.length,
      volume: this.#volume.hosts.has(node) && left(this.#volume.inSync) === 0,
      guest: hosted.some(({ inSync }) => left(inSync.slice(0, 1)) === 0),
      standby: hosted.some(({ inSync }) => left(inSync) < 2),
    }).flatMap(([name, isLost]) => (isLost ? name : []))
  }

  /** Returns the machines that are on and can host the guest. */
  #fitting({ hosts, isPinned }: Guest): string[] {
    return this.on.filter((node) => !isPinned || hosts.has(node))
  }

  #hostedOn(node: string): readonly Guest[] {
    return this.#guests.filter(({ hosts }) => hosts.has(node))
  }
}
