import { setTimeout } from 'node:timers/promises'
import type { CommandResult } from '../node-client.ts'
import { SplitBrainWatch } from './split-brain-watch.ts'
import { DatabaseNetwork, type RowClient, VM } from './database-network.ts'
import type { DrillNode } from './drill-node.ts'
import {
  BOOT_MS_MAX,
  type Death,
  DEATHS,
  type FailoverInit,
  TAKEOVER_MS_MAX,
} from './failover-options.ts'
import type { FailoverDeps } from './failover.ts'
import { injectFailure } from './inject-failure.ts'
import { describeDeath, type RebootDeath, type RebootReport } from './reboot-report.ts'
import { DrillFailedError } from './until.ts'
import { VM_IMAGES } from './vm-images.ts'
import { createWire } from './wire.ts'

export type RebootInit = Pick<FailoverInit, 'kills' | 'deaths' | 'seconds' | 'backups' | 'slack'>

/**
 * Runs PostgreSQL on a volume, and fails its hosts while a client commits rows. A violated
 * guarantee goes into the report. Rejects if the drill is aborted or cannot continue.
 */
export async function drillReboot(init: RebootInit, deps: FailoverDeps): Promise<RebootReport> {
  // Besides the hosts there is a gateway, which never fails.
  await using wire = await createWire(init.backups + 2, deps.signal)
  await using network = new DatabaseNetwork(init, deps, wire)
  await using drill = new RebootDrill(init, deps, network)
  return await drill.run()
}

class RebootDrill implements AsyncDisposable {
  readonly #init: RebootInit
  readonly #deps: FailoverDeps
  readonly #network: DatabaseNetwork
  #client: RowClient | undefined
  #address = ''
  #missing = 0
  #secondCopies = 0

  constructor(init: RebootInit, deps: FailoverDeps, network: DatabaseNetwork) {
    this.#init = init
    this.#deps = deps
    this.#network = network
  }

  async run(): Promise<RebootReport> {
    const { note } = this.#deps
    const { backups: standbyCount, deaths } = this.#init
    const { formation, gateway } = this.#network
    await formation.form()
    await this.#network.waitHosts(standbyCount)
    note(`${gateway.name} creates a VM that runs PostgreSQL on a volume, and is its gateway`)
    const wanted = {
      name: VM,
      image: VM_IMAGES.reboot,
      backups: standbyCount,
      survive: 'disk',
    } as const
    const { vm } = await gateway.command('vm.create', wanted)
    this.#address = vm.address ?? ''
    const [kills, failures]: [RebootDeath[], string[]] = [[], []]
    let bootMs: number | null = null
    try {
      bootMs = (await this.#boot(vm.epoch)).commitMs
      note(`a client commits numbered rows, the first after a boot of ${bootMs} ms`)
      for (let number = 0; number < this.#init.kills; number++) {
        const death = await this.#survive(deaths[number % deaths.length] ?? 'plug')
        kills.push(death)
        note(describeDeath(death, bootMs))
      }
    } catch (error) {
      if (!(error instanceof DrillFailedError)) throw error
      failures.push(error.message)
    }
    const [missing, secondCopies] = [this.#missing, this.#secondCopies]
    if (missing > 0) failures.push(`${missing} committed rows are missing`)
    if (secondCopies > 0) failures.push(`${secondCopies} times two copies ran`)
    const found = { acknowledged: this.#client?.acknowledged ?? 0, missing, secondCopies }
    return { ok: failures.length === 0, accel: vm.accelerator, bootMs, kills, ...found, failures }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client?.[Symbol.asyncDispose]()
  }

  async #survive(how: Death): Promise<RebootDeath> {
    const { clock, note, signal } = this.#deps
    const { gateway } = this.#network
    const victim = await this.#network.waitProtected(this.#init.backups)
    await setTimeout(this.#init.seconds * 1_000, undefined, { signal })
    await this.#commits()
    const shown = await show(victim)
    note(`${victim.name}, which runs it: ${DEATHS[how]}`)
    const diedAt = clock.now()
    const recover = await injectFailure(how, { victim, shown, asker: gateway })
    if (how === 'daemon') {
      await recover()
      await this.#network.formation.waitVoters()
      await this.#commits()
      return { how, leaseMs: null, qemuMs: null, commitMs: null }
    }
    await this.#successor(shown.vm.epoch)
    using copy = new SplitBrainWatch(shown.here)
    const { grantedAt, qemuMs, commitMs } = await this.#boot(shown.vm.epoch)
    await recover()
    await this.#network.waitProtected(this.#init.backups)
    await this.#commits()
    if (copy.hasRun) this.#secondCopies++
    return { how, leaseMs: Math.round(grantedAt - diedAt), qemuMs, commitMs }
  }

  /** Waits for a lease after this fencing epoch, and returns its holder. */
  async #successor(epoch: string): Promise<DrillNode> {
    const isNext = (vm: Shown['vm']): boolean => vm.epoch !== epoch
    return await this.#network.waitHost(isNext, 'the next lease', BOOT_MS_MAX)
  }

  /** Waits for the boot after this fencing epoch. A new client then checks all rows and writes. */
  async #boot(epoch: string) {
    const host = await this.#successor(epoch)
    await this.#client?.[Symbol.asyncDispose]()
    const client = this.#network.connect(this.#address, this.#client?.acknowledged ?? 0)
    this.#client = client
    await this.#commits(BOOT_MS_MAX)
    const committedAt = this.#deps.clock.now()
    this.#missing = Math.max(this.#missing, client.missing ?? 0)
    const { grantedAt, runningAt } = (await show(host)).here?.boot ?? {}
    if (grantedAt === undefined || runningAt === undefined) {
      throw new DrillFailedError(`${host.name} had the lease, and did not boot the guest`)
    }
    const since = (at: number): number => Math.round(at - grantedAt)
    return { grantedAt, qemuMs: since(runningAt), commitMs: since(committedAt) }
  }

  /** Waits until the client commits another row over its current connection. */
  async #commits(timeoutMs = TAKEOVER_MS_MAX): Promise<void> {
    const client = this.#client
    const before = client?.acknowledged ?? 0
    await this.#network.until(
      () => client?.lacks(client.acknowledged > before),
      'a commit',
      timeoutMs,
    )
  }
}

type Shown = CommandResult<'vm.show'>

async function show(node: DrillNode): Promise<Shown> {
  return await node.command('vm.show', { name: VM })
}
