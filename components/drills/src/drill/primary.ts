import type { CommandContext } from '@mycelium/component/cli'
import { createDemoFolder, sweepDemoFolders } from '../demo/folder.ts'
import { DrillNode } from './drill-node.ts'
import { Formation } from './formation.ts'
import { type History, openHistory } from './history.ts'
import type { PrimaryDrillInit } from './options.ts'
import type { PrimaryReport } from './report.ts'
import { StateClients } from './state-clients.ts'
import { DrillFailedError, until } from './until.ts'
import { createWire, type Wire } from './wire.ts'

/** The timeout for the next write. A silent fault costs an election and a transport timeout. */
const WRITE_MS_MAX = 30_000

/**
 * Runs clients against real daemons while their leader is killed, paused and partitioned, all are
 * restarted, and a disk is lost. A violated guarantee goes into the report. Rejects if the drill is
 * aborted or cannot continue.
 */
export async function drillPrimary(
  init: PrimaryDrillInit,
  context: Pick<CommandContext, 'signal' | 'progress'>,
): Promise<PrimaryReport> {
  const { signal, progress } = context
  await sweepDemoFolders()
  await using folder = await createDemoFolder()
  await using wire = await createWire(init.nodes, signal)
  progress(`${init.nodes} nodes, ${wire.description}`)
  await using history = await openHistory(init.history)
  await using drill = new PrimaryDrill(context, init, { folder: folder.path, wire, history })
  return await drill.run()
}

async function probeElectionsOf(node: DrillNode): Promise<number> {
  return (await node.look())?.primary.probeElections?.started ?? 0
}

class PrimaryDrill implements AsyncDisposable {
  readonly #context: Pick<CommandContext, 'signal' | 'progress'>
  readonly #init: PrimaryDrillInit
  readonly #nodes: readonly DrillNode[]
  readonly #history: History
  readonly #canCut: boolean
  readonly #formation: Formation
  #lost = 0
  readonly #faults: { what: string; writeAgainMs: number }[] = []
  readonly #probeElections: Record<string, number> = {}

  constructor(
    context: Pick<CommandContext, 'signal' | 'progress'>,
    init: PrimaryDrillInit,
    { folder, wire, history }: { folder: string; wire: Wire; history: History },
  ) {
    this.#context = context
    this.#init = init
    this.#history = history
    this.#canCut = wire.places.every(({ setConnected }) => setConnected !== undefined)
    this.#nodes = wire.places.map((place, at) => {
      const { signal } = context
      return new DrillNode({ name: `node-${at + 1}`, place, folder, signal, args: ['--no-vms'] })
    })
    this.#formation = new Formation(context, { nodes: this.#nodes, slack: init.slack })
  }

  async run(): Promise<PrimaryReport> {
    const skipped = this.#canCut ? {} : { skipped: 'cutting off a node needs network namespaces' }
    const report = (): Omit<PrimaryReport, 'ok'> => ({
      nodes: this.#init.nodes,
      ...this.#history.counts,
      lost: this.#lost,
      faults: this.#faults,
      probeElections: this.#probeElections,
      ...skipped,
    })
    try {
      await this.#formation.form()
      const acknowledged = await this.#underLoad()
      await this.#restartAll(acknowledged)
    } catch (error) {
      if (!(error instanceof DrillFailedError)) throw error
      return { ok: false, ...report(), problem: error.message }
    }
    if (this.#lost === 0) return { ok: true, ...report() }
    return { ok: false, ...report(), problem: 'acknowledged writes were lost' }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.#nodes) node.freeze(false)
    await Promise.all(this.#nodes.map((node) => node[Symbol.asyncDispose]()))
  }

  async #underLoad(): Promise<readonly number[]> {
    await using clients = new StateClients({
      sockets: this.#nodes.map((node) => node.socket),
      signal: this.#context.signal,
      seen: (call) => this.#history.add(call),
    })
    await clients.nextWrite()
    await this.#fault('leader killed', clients, async (leader) => {
      await leader.killDaemon()
      return () => leader.up()
    })
    await this.#fault('leader frozen', clients, (leader) => {
      leader.freeze(true)
      return Promise.resolve(() => leader.freeze(false))
    })
    if (this.#canCut) {
      await this.#fault('leader cut off', clients, async (leader) => {
        await leader.setConnected(false)
        return () => leader.setConnected(true)
      })
    }
    await this.#fault('follower killed', clients, async (leader) => {
      const follower = this.#nodes.find((node) => node !== leader)
      await follower?.killDaemon()
      return () => follower?.up()
    })
    return clients.acknowledged
  }

  /**
   * Injects a fault, waits for the next write, undoes the fault, and waits until all nodes vote.
   */
  async #fault(
    what: string,
    clients: StateClients,
    fail: (leader: DrillNode) => Promise<() => void | Promise<void>>,
  ): Promise<void> {
    const leader = await this.#formation.leader()
    const followers = this.#nodes.filter((node) => node !== leader)
    const before = await Promise.all(followers.map(probeElectionsOf))
    using burst = await clients.burst()
    const again = clients.nextWrite()
    const recover = await fail(leader)
    const timeoutMs = WRITE_MS_MAX * this.#init.slack
    const { signal } = this.#context
    let writeAgainMs: number | undefined
    void again.then((ms) => (writeAgainMs = ms))
    const check = (): Promise<string | undefined> =>
      Promise.resolve(writeAgainMs === undefined ? 'no write is acknowledged' : undefined)
    await until(check, { signal, timeoutMs, what })
    burst[Symbol.dispose]()
    this.#faults.push({ what, writeAgainMs: writeAgainMs ?? 0 })
    const after = await Promise.all(followers.map(probeElectionsOf))
    this.#probeElections[what] = after.filter((count, at) => count > (before[at] ?? 0)).length
    this.#context.progress(`${what} (${leader.name}): writes again after ${writeAgainMs ?? 0} ms`)
    await recover()
    await this.#formation.waitVoters()
  }

  /** Kills and restarts all daemons twice. The second time, one of them loses its disk. */
  async #restartAll(acknowledged: readonly number[]): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.killDaemon()))
    for (const node of this.#nodes) node.up()
    await this.#formation.waitVoters()
    this.#context.progress('all were killed and started')
    await this.#readBack(acknowledged)
    await Promise.all(this.#nodes.map((node) => node.killDaemon()))
    await this.#nodes[0]?.loseState()
    for (const node of this.#nodes) node.up()
    await this.#formation.waitVoters()
    this.#context.progress('all were killed and started, one of them without its part of the state')
    await this.#readBack(acknowledged)
  }

  /** Reads each client's own key on each node, and counts lost writes. */
  async #readBack(acknowledged: readonly number[]): Promise<void> {
    let lost = 0
    for (const [at, number] of acknowledged.entries()) {
      for (const node of this.#nodes) {
        const { items } = await node.command('kv.get', { key: `own-${at + 1}` })
        const found = Number(Buffer.from(items[0]?.value ?? '', 'base64').toString())
        if (found < number) lost++
      }
    }
    this.#lost = Math.max(this.#lost, lost)
  }
}
