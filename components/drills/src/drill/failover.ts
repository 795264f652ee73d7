import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { Clock } from '@mycelium/interface'
import { PAGE_BYTES } from '@mycelium/ram'
import { median, round } from '../demo/statistics.ts'
import type { CommandResult } from '../node-client.ts'
import { DrillNode } from './drill-node.ts'
import {
  BOOT_MS_MAX,
  type Death,
  DEATHS,
  type FailoverInit,
  MEMORY_MIB,
  OUTAGES_MS,
  PROTECTED_MS_MAX,
  REDIS_PORT,
  TAKEOVER_MS_MAX,
} from './failover-options.ts'
import { type DeathReport, type FailoverReport, reportOf, UNSEEN } from './failover-report.ts'
import { NO_ALARMS, type VmSighting, withAlarms } from './false-alarms.ts'
import { Formation } from './formation.ts'
import { injectFailure, killHost } from './inject-failure.ts'
import { DrillFailedError } from './until.ts'
import { hostsOfThree, turnOf, TURNS, type TwoHosts } from './victim-turns.ts'
import { VM_IMAGES } from './vm-images.ts'
import { VmPair } from './vm-pair.ts'
import { createWire, type Wire } from './wire.ts'
import { WriterProcess } from './writer-process.ts'

const VM = 'redis'
const GATEWAY_ADDRESS = '10.77.0.1/24'
/** The time between statistics lines. */
const POLL_INTERVAL_MS = 250
/** How long a machine stays paused. It exceeds the lease, so another host has the VM by then. */
const FREEZE_MS = 6_000

type Shown = CommandResult<'vm.show'>

export interface FailoverDeps {
  /** An empty directory with mode 0700, which the caller removes. */
  readonly folder: string
  readonly clock: Clock
  readonly signal: AbortSignal
  /** Prints a permanent line. */
  readonly note: (line: string) => void
  /** Shows a statistics line, which the next one replaces. */
  readonly show: (line: string) => void
}

/**
 * Forms a network, protects a VM with an unmodified Redis, and fails its machines while a client
 * writes over one connection. A violated guarantee goes into the report. Rejects if the drill is
 * aborted or cannot continue.
 */
export async function drillFailover(
  init: FailoverInit,
  deps: FailoverDeps,
): Promise<FailoverReport> {
  const { deaths, kills, delay: delayMs, mbit: megabits, loss: lossPercent = 0 } = init
  const line = delayMs > 0 || lossPercent > 0 ? { delayMs, megabits, lossPercent } : undefined
  const spares = deaths.slice(0, kills).includes('loss') ? 1 : 0
  const hosts = Math.max(init.backups + 1 + spares, init.qemu.length + 1)
  // The extra machine is the gateway, which never fails.
  await using wire = await createWire(hosts + 1, deps.signal, line)
  await using drill = new FailoverDrill(deps, init, { folder: deps.folder, wire })
  return await drill.run()
}

class FailoverDrill implements AsyncDisposable {
  readonly #deps: FailoverDeps
  readonly #init: FailoverInit
  readonly #formation: Formation
  readonly #pair: VmPair | undefined
  /** Set if the failures hit each combination of roles in turn. */
  readonly #rotated: TwoHosts | undefined
  readonly #gateway: DrillNode
  readonly #gatewayPrefix: readonly string[]
  readonly #deaths: DeathReport[] = []
  readonly #pausesMs: number[] = []
  readonly #lagsMs: number[] = []
  #backlogPagesMax: number | undefined
  readonly #unable = new Set<string>()
  #accelerator = ''
  #alarms = NO_ALARMS

  constructor(
    deps: FailoverDeps,
    init: FailoverInit,
    { folder, wire }: { readonly folder: string; readonly wire: Wire },
  ) {
    const { signal, note: progress } = deps
    this.#deps = deps
    this.#init = init
    const last = wire.places.length - 1
    const nodes = wire.places.map((place, at) => {
      const args = at === last ? ['--gateway', GATEWAY_ADDRESS, '--no-vms'] : []
      const programFolder = [undefined, ...init.qemu][at % (init.qemu.length + 1)]
      return new DrillNode({ name: `node-${at + 1}`, place, folder, signal, args, programFolder })
    })
    const [gateway, place] = [nodes[last], wire.places[last]]
    if (gateway === undefined || place === undefined)
      throw new TypeError('the test network has no machines')
    this.#gateway = gateway
    this.#gatewayPrefix = place.prefix
    this.#formation = new Formation({ signal, progress }, { nodes, slack: init.slack })
    this.#pair = init.two ? new VmPair(this.#formation) : undefined
    const isPlugOfThree = nodes.length === 3 && init.deaths.join() === 'plug'
    this.#rotated = this.#pair ?? (isPlugOfThree ? hostsOfThree(this.#formation) : undefined)
  }

  async run(): Promise<FailoverReport> {
    const { signal, note } = this.#deps
    const maker = await this.#form()
    const { vm } = await maker.command('vm.create', {
      name: VM,
      image: VM_IMAGES.failover,
      memoryMebibytes: MEMORY_MIB,
      backups: this.#init.backups,
      ...(this.#init.ttl !== undefined && { ttlMs: this.#init.ttl }),
    })
    this.#accelerator = vm.accelerator
    const { address = '' } = vm
    await this.#waitProtected()
    await using writer = new WriterProcess(
      { host: address, port: REDIS_PORT },
      this.#gatewayPrefix,
      signal,
    )
    try {
      const { runId } = await writer.report(this.#bound(BOOT_MS_MAX))
      note(`a client writes numbered keys to ${address}:${REDIS_PORT}, over one connection`)
      for (let number = 0; number < this.#init.kills; number++) {
        await this.#work(writer, this.#init.seconds * 1_000)
        if (this.#rotated) await this.#surviveEither(this.#rotated, number, writer)
        else if (this.#deathOf(number) in OUTAGES_MS)
          await this.#endure(this.#deathOf(number), writer)
        else await this.#survive(this.#deathOf(number), writer)
      }
      await this.#work(writer, this.#init.seconds * 1_000)
      const verdict = await writer.conclude(runId, this.#init.slack)
      const { traffic } = await this.#show(this.#gateway)
      const copies = traffic?.secondCopies ?? 0
      const failures = [
        ...verdict.failures,
        ...(copies > 0 ? [`${copies} times a second copy was heard`] : []),
      ]
      return this.#report({ ...verdict, ...traffic, failures })
    } catch (error) {
      if (!(error instanceof DrillFailedError)) throw error
      return this.#report({ failures: [error.message] })
    }
  }

  /** Kills every process, since the VM would outlive its daemons. */
  async [Symbol.asyncDispose](): Promise<void> {
    const { nodes } = this.#formation
    for (const node of nodes) node.freezeMachine(false)
    await Promise.all(nodes.map((node) => node.failMachine()))
  }

  // ---- acts ------------------------------------------------------------------------------------

  /** Forms the network, and returns the node that should create the VM. */
  async #form(): Promise<DrillNode> {
    const { note, folder } = this.#deps
    const { name } = this.#gateway
    if (this.#pair === undefined) {
      await this.#formation.form()
      note(`${name} creates a VM that runs Redis, and is its gateway`)
      return this.#gateway
    }
    await this.#pair.form(join(folder, 'place'))
    note(`formed: 2 voters and a witness; ${name} is a light node and the gateway of a Redis VM`)
    return this.#pair.authority
  }

  #deathOf(number: number): Death {
    const { deaths } = this.#init
    return deaths[number % deaths.length] ?? 'host'
  }

  async #surviveEither(pair: TwoHosts, number: number, writer: WriterProcess): Promise<void> {
    await pair.waitHealthy()
    const { victim, host } = turnOf(number, pair, await this.#formation.leader())
    if ((await this.#show(host)).vm.node !== host.id) {
      await host.command('vm.migrate', { name: VM })
      await this.#waitProtected()
      await pair.waitHealthy()
    }
    const before = await this.#show(host)
    const how = this.#deathOf(Math.floor(number / TURNS.length))
    await this.#survive(how, writer, victim !== host)
    if (victim === host) return
    const { vm, here } = await this.#show(host)
    if (vm.epoch === before.vm.epoch && here?.qemuPid === before.here?.qemuPid) return
    throw new DrillFailedError(`the guest of ${host.name} was stopped when the standby failed`)
  }

  async #survive(
    how: Death,
    writer: WriterProcess,
    hitsStandby = how === 'backup' || how === 'loss',
  ): Promise<void> {
    const { note, clock } = this.#deps
    const { vm } = await this.#show(this.#gateway)
    const active = this.#nodeOf(vm.node)
    const [standby] = vm.protectedBy
    const victim = hitsStandby ? this.#nodeOf(standby) : active
    const here = await this.#show(victim)
    const ledPrimary = (await this.#formation.leader()) === victim
    await writer.report(this.#bound(TAKEOVER_MS_MAX))
    const diedAt = clock.now()
    if (how === 'both') killHost(await this.#show(this.#nodeOf(standby)))
    const recover = await injectFailure(how, { victim, shown: here, asker: this.#gateway })
    note(`${victim.name}, which ${hitsStandby ? 'is its standby' : 'runs it'}: ${DEATHS[how]}`)
    const hasStayed = how === 'daemon' || hitsStandby
    if (hitsStandby) await this.#missStandby(victim)
    const times = hasStayed ? UNSEEN : await this.#takeover(victim, diedAt)
    const { gapMs, problem } = await writer.report(this.#bound(TAKEOVER_MS_MAX))
    const ran = this.#rotated && { ranVm: !hitsStandby }
    this.#deaths.push({ how, ledPrimary, ...ran, ...times, clientGapMs: gapMs })
    note(
      problem === undefined
        ? `the client's connection goes on; it waited ${gapMs} ms for one answer`
        : `the client's connection has ended: ${problem}`,
    )
    if (how === 'loss') await this.#waitProtected()
    if (how === 'freeze') await setTimeout(FREEZE_MS, undefined, { signal: this.#deps.signal })
    await recover()
    await this.#waitProtected()
    if (how === 'daemon') await this.#expectSameHost(victim, here)
  }

  /** Injects a failure of the whole network, after which the same guest must answer. */
  async #endure(how: Death, writer: WriterProcess): Promise<void> {
    const { note, signal } = this.#deps
    const [asker, formation] = [this.#gateway, this.#formation]
    const shown = await this.#show(asker)
    const hosts = formation.nodes.filter((node) => node !== asker)
    await writer.report(this.#bound(TAKEOVER_MS_MAX))
    const victim = this.#nodeOf(shown.vm.node)
    const recover = await injectFailure(how, { victim, shown, asker, hosts })
    note(DEATHS[how])
    await setTimeout(OUTAGES_MS[how], undefined, { signal })
    // Without a majority the guest must answer throughout. Without links it cannot.
    if (how === 'switch') await recover()
    const { gapMs } = await writer.report(this.#bound(TAKEOVER_MS_MAX))
    if (how !== 'switch') await recover()
    this.#deaths.push({ how, ledPrimary: true, ...UNSEEN, clientGapMs: gapMs })
    note(`the client waited ${gapMs} ms for one answer`)
    await formation.waitVoters()
    await this.#waitProtected()
  }

  /** Waits until the standby is out of sync. Until then the VM wrongly counts as protected. */
  async #missStandby({ id, name }: DrillNode): Promise<void> {
    await this.#formation.wait(async () => {
      const { vm } = await this.#show(this.#gateway)
      return vm.protectedBy.some((node) => node === id) ? 'it is still in sync' : undefined
    }, `the removal of ${name} as a standby`)
  }

  /** Checks that a restarted daemon adopts the host process that its predecessor started. */
  async #expectSameHost(node: DrillNode, before: Shown): Promise<void> {
    await this.#formation.wait(async () => {
      const now = await this.#show(node).catch((error: unknown) => {
        if (error instanceof DrillFailedError) return undefined // still starting
        throw error
      })
      const pid = now?.here?.pid
      if (pid === undefined) return 'it is not there'
      return pid === before.here?.pid ? undefined : 'another process is there'
    }, `the return of the VM's host on ${node.name}`)
  }

  /** Waits for the takeover, and reports how long each step took. */
  async #takeover(victim: DrillNode, diedAt: number): Promise<typeof UNSEEN> {
    let survivor = victim
    let takeover: Shown['takeover']
    await this.#formation.wait(
      async () => {
        const { vm } = await this.#show(this.#gateway)
        if (vm.node === undefined || vm.node === victim.id) return vm.message
        survivor = this.#nodeOf(vm.node)
        takeover = (await this.#show(survivor)).takeover
        return takeover === undefined ? `${survivor.name} loads it` : undefined
      },
      'the takeover',
      TAKEOVER_MS_MAX,
    )
    const { missedAt = 0, grantedAt = 0, loadedAt = 0, blackoutMs } = takeover ?? {}
    const times = {
      detectMs: Math.round(missedAt - diedAt),
      leaseMs: Math.round(grantedAt - missedAt),
      loadMs: Math.round(loadedAt - grantedAt),
      blackoutMs: blackoutMs === undefined ? null : Math.round(blackoutMs),
    }
    this.#deps.note(
      `${survivor.name} takes over: failure detected after ${times.detectMs} ms, lease granted ` +
        `${times.leaseMs} ms later, loaded in ${times.loadMs} ms` +
        (times.blackoutMs === null ? '' : `; it was paused for ${times.blackoutMs} ms`),
    )
    return times
  }

  async #waitProtected(): Promise<void> {
    const ms = await this.#formation.wait(
      async () => {
        const { vm } = await this.#show(this.#gateway)
        const isProtected = vm.state === 'running' && vm.protectedBy.length >= this.#init.backups
        return isProtected ? undefined : vm.message
      },
      'protection',
      PROTECTED_MS_MAX,
    )
    const { vm } = await this.#show(this.#gateway)
    this.#judgeUnable(vm)
    const [active, standbys] = [this.#nodeOf(vm.node), vm.protectedBy.map((id) => this.#nodeOf(id))]
    const names = standbys.map(({ name }) => name).join(' and ')
    const seconds = (ms / 1_000).toFixed(1)
    this.#deps.note(`protected after ${seconds} s: ${active.name} runs it, ${names} can take over`)
  }

  /** Reports the nodes that cannot run the VM, and checks that none of them is one of its hosts. */
  #judgeUnable({ hosts, unable = [] }: Shown['vm']): void {
    for (const { node, why } of unable) {
      const { name } = this.#nodeOf(node)
      if (hosts.includes(node))
        throw new DrillFailedError(`${name} is one of its hosts, although ${why}`)
      if (this.#unable.has(node)) continue
      this.#unable.add(node)
      this.#deps.note(`${name} cannot be a standby: ${why}`)
    }
  }

  /** Lets the client write for `ms`, and shows statistics. */
  async #work(writer: WriterProcess, ms: number): Promise<void> {
    const { clock, signal, show } = this.#deps
    const until = clock.now() + ms
    let before = { at: clock.now(), acknowledged: 0 }
    let seen: VmSighting | undefined
    const electionsBefore = await this.#formation.probeElections()
    while (clock.now() < until) {
      await setTimeout(POLL_INTERVAL_MS, undefined, { signal })
      const { acknowledged, problem } = await writer.report(this.#bound(TAKEOVER_MS_MAX))
      if (problem !== undefined) throw new DrillFailedError(`the connection ended: ${problem}`)
      const { vm } = await this.#show(this.#gateway)
      if (vm.node === undefined) continue
      this.#alarms = withAlarms(this.#alarms, seen ?? vm, vm)
      seen = vm
      const active = this.#nodeOf(vm.node)
      const { here } = await this.#show(active)
      if (here?.pauseMs !== undefined) this.#pausesMs.push(here.pauseMs)
      if (here?.lagMs !== undefined) this.#lagsMs.push(here.lagMs)
      const { backlogPages } = here ?? {}
      if (backlogPages !== undefined) {
        this.#backlogPagesMax = Math.max(this.#backlogPagesMax ?? 0, backlogPages)
      }
      const now = clock.now()
      const rate = ((acknowledged - before.acknowledged) * 1_000) / (now - before.at)
      if (before.acknowledged > 0) {
        show(
          `${active.name} runs it  ${acknowledged} keys acknowledged  ${Math.round(rate)}/s  ` +
            `pause ${figure(here?.pauseMs)} ms  lag ${figure(here?.lagMs)} ms`,
        )
      }
      before = { at: now, acknowledged }
    }
    const elections = Math.max(0, (await this.#formation.probeElections()) - electionsBefore)
    this.#alarms = { ...this.#alarms, elections: this.#alarms.elections + elections }
  }

  #report(found: Partial<FailoverReport> & Pick<FailoverReport, 'failures'>): FailoverReport {
    return reportOf({
      accel: this.#accelerator,
      backups: this.#init.backups,
      pauseMsMedian: medianOrNull(this.#pausesMs),
      lagMsMedian: medianOrNull(this.#lagsMs),
      backlogBytesMax:
        this.#backlogPagesMax === undefined ? null : this.#backlogPagesMax * PAGE_BYTES,
      kills: this.#deaths,
      falseAlarms: this.#alarms,
      ...found,
    })
  }

  async #show(node: DrillNode): Promise<Shown> {
    return await node.command('vm.show', { name: VM })
  }

  #nodeOf(id: string | undefined): DrillNode {
    const node = this.#formation.nodes.find((one) => one.id === id)
    if (node === undefined) throw new DrillFailedError(`the VM runs on ${id ?? 'no node'}`)
    return node
  }

  #bound(ms: number): number {
    return ms * this.#init.slack
  }
}

function medianOrNull(values: readonly number[]): number | null {
  return values.length === 0 ? null : round(median(values))
}

function figure(value: number | undefined): string {
  return value?.toFixed(1) ?? '-'
}
