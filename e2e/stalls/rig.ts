/**
 * Two machines with their own disks and CPU cgroups, a witness, and a client on the LAN. A program
 * uses it as the first process of a PID namespace, whose end removes all of that but the cgroups.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { globSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import {
  type CommandResult,
  DrillLan,
  type DrillNode,
  SickMachines,
} from '@mycelium/drills/testing'
import { note } from '../support/steps.ts'
import type { GuestOutcome, Outcome } from './plan.ts'
import type { RowAnswer } from './programs/row-clients.ts'
import { ReplicaDrops } from './replica-drops.ts'
import { createRowVm, deployRowProject, type Guest, importRowImage } from './row-guests.ts'

const CLIENTS = fileURLToPath(new URL('programs/row-clients.ts', import.meta.url))
/** The longest wait that one sick machine may cause. */
const WAIT_MS_MAX = 20_000
/** A fault lasts until the guests answer again, but between these times. */
const FAULT_MS = { min: 1.5 * WAIT_MS_MAX, max: 3 * WAIT_MS_MAX }
const RECOVERY_MS_MAX = 240_000
const SLACK = 1

type Events = CommandResult<'events.list'>['events']
type LanDeps = SickMachines['lanDeps']

/**
 * Keeps the sockets of the host processes off the faulty disks, as the service does in /run.
 * connect(2) waits for the disk that has the socket, and so would the daemon's event loop.
 */
function withSocketsApart({ prefixes = [], dataFolders = [] }: LanDeps, folder: string): LanDeps {
  const script = 'mount --bind "$0" "$1" && shift && exec "$@"'
  const longer = dataFolders.map((dataFolder, index) => {
    const paths = [join(folder, `sockets-${index + 1}`), join(dataFolder, 'vms')]
    for (const path of paths) mkdirSync(path, { recursive: true, mode: 0o700 })
    return (prefixes[index] ?? []).concat('sh', '-c', script, paths)
  })
  return { prefixes: longer, dataFolders }
}

export class Rig {
  readonly lan: DrillLan
  readonly machines: SickMachines
  readonly #folder: string
  readonly #guests: Guest[] = []
  /** The answers that the client of each guest has got, by its name. */
  readonly #answers = new Map<string, RowAnswer[]>()
  #requestCount = (): void => {}
  #beganAt = Date.now()

  private constructor(lan: DrillLan, machines: SickMachines, folder: string) {
    this.lan = lan
    this.machines = machines
    this.#folder = folder
  }

  /**
   * Runs a program whose arguments are BUNDLE FOLDER PLAN CGROUP CGROUP, and exits. It prints the
   * history and the logs, and in its last line the outcome.
   */
  static async run<Plan>(work: (rig: Rig, plan: Plan) => Promise<Outcome>): Promise<never> {
    const [bundle = '', folder = '', plan = '', ...cpuGroups] = process.argv.slice(2)
    process.argv[1] = bundle
    process.stdin.on('end', () => process.exit(1)).resume() // The test has been killed.
    const machines = await SickMachines.create({ folder, hasDisks: true, cpuGroups })
    await importRowImage(folder, machines.lanDeps.dataFolders![0]!)
    const lanDeps = withSocketsApart(machines.lanDeps, folder)
    const deps = { folder, signal: new AbortController().signal, note, ...lanDeps }
    const rig = new Rig(await DrillLan.form(deps, SLACK), machines, folder)
    const outcome = await work(rig, JSON.parse(plan) as Plan).catch((error: unknown) => {
      console.error(error)
    })
    await rig.#explain().catch(console.error)
    await new Promise((resolve) => process.stdout.write(`${JSON.stringify(outcome)}\n`, resolve))
    process.exit(outcome ? 0 : 1)
  }

  /**
   * Starts the guests of each machine one after another, and waits until all are protected and
   * their clients write.
   */
  async start(kind: 'VM' | 'project', guests: readonly Guest[]): Promise<void> {
    const names = new Map<string, string>()
    this.#guests.push(...guests)
    const startInTurn = async (ofMachine: readonly Guest[]): Promise<void> => {
      for (const guest of ofMachine) {
        this.#answers.set(guest.name, [])
        if (kind === 'VM') await createRowVm(this.lan.nodes[0], guest)
        else await deployRowProject(this.#folder, guest)
        const { address, holder } = await this.lan.waitProtected(guest.name)
        names.set(address, guest.name)
        note(`${guest.name} is protected, and ${holder.name} holds its address`)
      }
    }
    await Promise.all([...Map.groupBy(guests, ({ host }) => host).values()].map(startInTurn))
    const [program = '', ...args] = [...this.lan.laptop.prefix, process.execPath, CLIENTS]
    const child = spawn(program, [...args, ...names.keys()], { stdio: ['pipe', 'pipe', 'inherit'] })
    createInterface({ input: child.stdout }).on('line', (line) => {
      const answer = JSON.parse(line) as RowAnswer
      this.#answers.get(names.get(answer.address)!)!.push(answer)
    })
    this.#requestCount = () => void child.stdin.write('\n')
    await this.#waitAnswers('the first rows', ({ acknowledged }) => acknowledged >= 10)
    await this.waitProtected()
    for (const { name, host } of guests)
      assert.equal((await this.hostOf(name))?.name, host.name, `the host of ${name}`)
  }

  /**
   * Lets a fault last, at least until these guests answer again or have had their time. A guest
   * that has moved to the healthy machine by then also gets the time for its boot.
   */
  async endure(served: readonly Guest[], healthy: DrillNode): Promise<void> {
    const isWaiting = ({ name }: Guest): boolean => !this.#wasServed(name, Infinity)
    const awaitAnswers = async (guests: readonly Guest[], ms: number): Promise<void> => {
      while (guests.some(isWaiting) && Date.now() < this.#beganAt + ms) await setTimeout(250)
    }
    await setTimeout(FAULT_MS.min)
    await awaitAnswers(served, FAULT_MS.max)
    for (const guest of served.filter((one) => isWaiting(one) && one.host !== healthy)) {
      const { vm } = await healthy.command('vm.show', { name: guest.name })
      if (vm.node === healthy.id) await awaitAnswers([guest], RECOVERY_MS_MAX)
    }
  }

  /** Runs a fault, which returns its cure, and waits until all is well again. */
  async observe(fault: () => Promise<() => Promise<unknown>>): Promise<Outcome> {
    this.#beganAt = Date.now()
    note(`the fault begins at ${new Date(this.#beganAt).toISOString()}`)
    using drops = new ReplicaDrops(this.lan.nodes)
    const cure = await fault()
    const endedAt = Date.now()
    await cure()
    note(`the fault has ended after ${endedAt - this.#beganAt} ms`)
    await this.waitProtected()
    const protectedMs = Date.now() - endedAt
    this.#requestCount()
    await this.#waitAnswers('counting the rows', ({ lost }) => lost !== undefined)
    // A guest that was still booting, or that moves late, must not escape the outcome.
    await this.waitProtected()
    const events = await this.#events()
    const outcomes = this.#guests.map(async (guest) => {
      const outcome = await this.#outcomeOf(guest, events, endedAt)
      return { ...outcome, drops: Math.max(outcome.drops, await drops.countOf(guest.name)) }
    })
    return { guests: await Promise.all(outcomes), protectedMs }
  }

  async #outcomeOf(guest: Guest, events: Events, endedAt: number): Promise<GuestOutcome> {
    const { name, mode, host } = guest
    const all = this.#answers.get(name)!
    const answers = all.slice(all.findLastIndex(({ at }) => at <= this.#beganAt))
    const changesOf = (key: 'connection' | 'bootId'): number =>
      new Set(answers.map((answer) => answer[key])).size - 1
    const types = events.filter(({ subject }) => subject === name).map(({ type }) => type)
    const countOf = (wanted: string): number => types.filter((type) => type === wanted).length
    const { acknowledged, lost } = answers.find((answer) => answer.lost !== undefined)!
    return {
      ...{ name, mode, acknowledged, lost: lost! },
      waitMs: Math.max(...answers.slice(1).map(({ at }, index) => at - answers[index]!.at)),
      wasServed: this.#wasServed(name, endedAt),
      reconnections: changesOf('connection'),
      reboots: changesOf('bootId'),
      hasMoved: (await this.hostOf(name)) !== host,
      takeovers: countOf('vm.takeover'),
      drops: countOf('vm.unprotected'),
    }
  }

  #wasServed(name: string, until: number): boolean {
    return this.#answers.get(name)!.some(({ at }) => at > this.#beganAt + WAIT_MS_MAX && at < until)
  }

  async hostOf(name: string): Promise<DrillNode | undefined> {
    const { vm } = await this.lan.nodes[0].command('vm.show', { name })
    return this.lan.nodes.find(({ id }) => id === vm.node)
  }

  /** Returns the events since the fault began, once both machines have been read. */
  async #events(): Promise<Events> {
    let events: Events = []
    await this.#wait('reading the history', async () => {
      const range = { since: this.#beganAt, limit: 500 }
      const answer = await this.lan.nodes[0].command('events.list', range)
      events = answer.events
      return answer.unread.length > 0 ? 'a machine does not answer' : undefined
    })
    return events
  }

  async waitProtected(): Promise<void> {
    await this.#wait('protection', async () => {
      for (const node of this.lan.nodes) {
        const { vms } = await node.command('vm.list', {})
        const exposed = vms.find(({ isProtected }) => !isProtected)
        if (exposed) return `${exposed.name}: ${exposed.message}`
      }
      return undefined
    })
  }

  async #waitAnswers(what: string, isWanted: (answer: RowAnswer) => boolean): Promise<void> {
    await this.#wait(what, () => {
      const silent = this.#guests.find(({ name }) => !this.#answers.get(name)!.some(isWanted))
      return Promise.resolve(silent && `${silent.name} does not answer`)
    })
  }

  /** Errors are retried, since a daemon may still be starting. */
  async #wait(what: string, check: () => Promise<string | undefined>): Promise<void> {
    await this.lan.formation.wait(() => check().catch(String), what, RECOVERY_MS_MAX)
  }

  async #explain(): Promise<void> {
    for (const [index, node] of this.lan.nodes.entries()) {
      console.log(`the log of ${node.name} (${node.id}):\n${node.logLines.join('\n')}`)
      for (const path of globSync(
        `${this.machines.lanDeps.dataFolders![index]}/endophytes/*.log*`,
      )) {
        console.log(`${path}:\n${readFileSync(path, 'utf8').trimEnd()}`)
      }
    }
    for (const { at, type, subject, message } of await this.#events()) {
      console.log(`${new Date(at).toISOString()} ${type} ${subject}: ${message}`)
    }
  }
}
