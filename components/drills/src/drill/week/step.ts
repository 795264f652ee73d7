import { setTimeout } from 'node:timers/promises'
import type { Random } from '@mycelium/interface'
import type { DrillNode } from '../drill-node.ts'
import { PROTECTED_MS_MAX } from '../failover-options.ts'
import type { DrillLan, DrillLanDeps } from '../project/lan.ts'
import { SICK_FAULTS, type SickFault } from '../sick/faults.ts'
import type { SickMachines } from '../sick/machines.ts'
import { DrillFailedError } from '../until.ts'
import type { Observer } from './observer.ts'
import type { Victim } from './options.ts'
import type { Owner } from './owner.ts'
import type { Edition } from './project.ts'
import type { Router } from './router.ts'

/** How long the power stays off at most, once the owner knows of the failure. */
const OFF_MS_MAX = 15_000
/** A machine falls sick within this time after the restart, while the network still recovers. */
const SICK_WITHIN_MS = 30_000
/** How long it stays sick. That is longer than a network takes to react. */
const SICK_MS = { min: 15_000, max: 45_000 }

interface StepInit {
  readonly active: DrillNode
  readonly victim: Victim
  readonly fault: SickFault | undefined
  readonly random: Random
}

/** What all steps share. */
export interface Week extends DrillLanDeps {
  readonly lan: DrillLan
  readonly machines: SickMachines
  readonly router: Router
  readonly observer: Observer
  readonly owner: Owner
  /** The time limit for a command. */
  readonly commandMs: number
  readonly backups: { readonly folder: string; readonly passphrase: string }
  /** Writes the next version of the project, and returns the arguments that deploy it. */
  nextEdition(init?: Omit<Edition, 'number'>): Promise<string[]>
}

/** Something that the owner or the network is doing. */
export interface Work {
  hasBegun(): boolean | Promise<boolean>
  hasEnded(): boolean | Promise<boolean>
  /** The power fails at a random moment within this time after the work has begun. */
  readonly withinMs: number
}

/** The means of one step: its machines, its choices, its power failure and its fault. */
export class Step {
  readonly week: Week
  readonly random: Random
  /** The project's active host and the other machine, at the beginning of the step. */
  readonly active: DrillNode
  readonly standby: DrillNode
  /** The machine on which the owner types. */
  readonly terminal: DrillNode
  readonly victims: readonly DrillNode[]
  readonly #fault: SickFault | undefined
  wasInterrupted = false
  /** How often machines have lost power, have been destroyed or have fallen sick. */
  failures = 0

  constructor(week: Week, { active, victim, fault, random }: StepInit) {
    this.#fault = fault
    this.week = week
    this.random = random
    this.active = active
    this.standby = week.lan.otherThan(active)
    this.terminal = random.below(2) === 0 ? active : this.standby
    this.victims = victim === 'both' ? week.lan.nodes : [this[victim]]
  }

  /** Runs a command that must succeed, and returns its output. */
  async type(words: readonly string[], at = this.terminal, input?: string): Promise<string> {
    this.week.note(`  ${at.name}: mycelium ${words.slice(0, 2).join(' ')}`)
    return await at.type(words, input, this.week.commandMs)
  }

  /**
   * Types a command, and cuts the power while it runs. If its machine survives, it may go on.
   * @param after - a line of its progress, with which the time `withinMs` begins
   */
  async interruptCommand(words: readonly string[], after: RegExp, withinMs: number): Promise<void> {
    const { note } = this.week
    note(`  ${this.terminal.name}: mycelium ${words.slice(0, 2).join(' ')}`)
    const command = this.terminal.begin(words)
    let exit: number | string | undefined
    void command.exited.then((code) => (exit = code))
    const hasBegun = (): boolean => {
      if (command.hasSaid(after) || exit === 0) return true
      if (exit === undefined) return false
      throw new DrillFailedError(`${words[0]} ended with ${exit}: ${command.complaint}`)
    }
    await this.interrupt({ hasBegun, hasEnded: () => exit !== undefined, withinMs })
    // The owner gives up a command that still waits, so that only the network can finish its work.
    await command.stop()
  }

  /**
   * Cuts the power of the victims during the work, and restores it as an owner would. The step's
   * fault follows.
   */
  async interrupt(work: Work, victims = this.victims): Promise<void> {
    const { observer, owner, lan, note, signal } = this.week
    const [delayMs, offMs] = [this.random.below(work.withinMs), this.random.below(OFF_MS_MAX)]
    const check = async (): Promise<string | undefined> =>
      (await work.hasBegun()) ? undefined : 'it has not begun'
    await observer.wait(check, 'the operation', PROTECTED_MS_MAX)
    await setTimeout(delayMs, undefined, { signal })
    this.wasInterrupted = !(await work.hasEnded())
    const isBlackout = lan.nodes.every((node) => victims.includes(node) || node.pid === undefined)
    await this.pullPlugs(victims)
    note(`  the power of ${victims.map(({ name }) => name).join(' and ')} fails`)
    if (!isBlackout) await owner.noticeDeath(victims[0]!)
    await setTimeout(offMs, undefined, { signal })
    await Promise.all(victims.map((node) => node.restorePower()))
    note('  the power is back')
    if (this.#fault) await this.#sicken(this.#fault)
  }

  /** Cuts the power of these machines at once. */
  async pullPlugs(nodes: readonly DrillNode[]): Promise<void> {
    this.#countFailure()
    await Promise.all(nodes.map((node) => node.pullPlug()))
  }

  #countFailure(): void {
    this.failures++
    this.week.observer.judge.disturbed(Date.now())
  }

  async #sicken(fault: SickFault): Promise<void> {
    const { lan, machines, observer, note, signal } = this.week
    const random = this.random.fork('sickness')
    const running = lan.nodes.filter(({ pid }) => pid !== undefined)
    const node = running[random.below(running.length)]!
    const sickMs = SICK_MS.min + random.below(SICK_MS.max - SICK_MS.min)
    await setTimeout(random.below(SICK_WITHIN_MS), undefined, { signal })
    this.#countFailure()
    const cure = await machines.inject(lan, node, fault)
    note(`  ${node.name} is sick: ${SICK_FAULTS[fault]}`)
    try {
      await setTimeout(sickMs, undefined, { signal })
    } finally {
      // Also after an abort, since a process that waits for its disk cannot be killed.
      await cure()
    }
    observer.judge.disturbed(Date.now())
    note(`  ${node.name} is cured`)
  }
}
