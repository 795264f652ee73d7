import { DrillBucket } from './drill-bucket.ts'
import { DrillNode } from './drill-node.ts'
import type { FailoverDeps } from './failover.ts'
import { Formation } from './formation.ts'
import { type History, openHistory } from './history.ts'
import { unexplainedKey } from './linearizable.ts'
import { type PairDrillInit, trialOf } from './pair-options.ts'
import { describeTrial, figuresOf, type PairOutcome, type PairReport } from './pair-report.ts'
import { runTrial, type TrialDeps, waitWrite } from './pair-trial.ts'
import { type ClientCall, StateClients } from './state-clients.ts'
import { DrillFailedError } from './until.ts'
import { createWire, type Wire } from './wire.ts'

/** The most deletes in one transaction. */
const DELETES_MAX = 128

type PairDeps = Pick<FailoverDeps, 'folder' | 'signal' | 'note'>

/**
 * Runs clients against two daemons and a witness, with faults in all three. A violated guarantee
 * goes into the report. Rejects if the drill is aborted or cannot continue.
 */
export async function drillPair(init: PairDrillInit, deps: PairDeps): Promise<PairReport> {
  await using history = await openHistory(init.history)
  await using wire = await createWire(3, deps.signal)
  await using drill = new PairDrill(init, { ...deps, history }, wire)
  return await drill.run()
}

class PairDrill implements AsyncDisposable {
  readonly #init: PairDrillInit
  readonly #deps: PairDeps & { readonly history: History }
  readonly #formation: Formation
  readonly #bucket: DrillBucket
  readonly #faults: PairOutcome[] = []
  #lost = 0

  constructor(init: PairDrillInit, deps: PairDeps & { readonly history: History }, wire: Wire) {
    const { folder, signal, note: progress } = deps
    const [store, ...machines] = wire.places
    if (!store?.signalAll)
      throw new Error(`the drill needs network namespaces, but runs ${wire.description}`)
    const nodes = machines.map((place, at) => {
      return new DrillNode({ name: `node-${at + 1}`, place, folder, signal, args: ['--no-vms'] })
    })
    this.#init = init
    this.#deps = deps
    this.#formation = new Formation({ signal, progress }, { nodes, slack: init.slack })
    this.#bucket = new DrillBucket(store)
  }

  async run(): Promise<PairReport> {
    let doing = 'forming'
    try {
      await this.#bucket.form(this.#formation)
      this.#deps.note('a bucket is the witness: either machine may fail')
      let before: readonly string[] = []
      for (let index = 0; index < this.#init.faults; index++) {
        doing = `fault ${index + 1} (${describeTrial(trialOf(this.#init, index))})`
        const { outcome, calls } = await this.#underLoad(index)
        const { writeAgainMs: ms, status } = outcome
        this.#faults.push(outcome)
        this.#deps.note(`${doing}: ${ms === null ? status : `writes again after ${ms} ms`}`)
        before = await this.#check(calls, before)
      }
    } catch (error) {
      if (!(error instanceof DrillFailedError)) throw error
      return { ...this.#report(), ok: false, problem: `${doing}: ${error.message}` }
    }
    return this.#report()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#formation.nodes.map((node) => node.failMachine()))
    await this.#bucket.stop()
  }

  /**
   * Runs one fault under load. Each has its own keys, so that its history is checked separately.
   */
  async #underLoad(index: number): Promise<{ outcome: PairOutcome; calls: readonly ClientCall[] }> {
    const { history } = this.#deps
    const { nodes } = this.#formation
    const calls: ClientCall[] = []
    const failed = new AbortController()
    const signal = AbortSignal.any([this.#deps.signal, failed.signal])
    const seen = (call: ClientCall): void => {
      calls.push(call)
      history.add(call)
    }
    const sockets = nodes.map(({ socket }) => socket)
    await using clients = new StateClients({
      sockets,
      signal,
      seen,
      prefix: `fault-${index + 1}/`,
      keepsAll: true,
    })
    const deps: TrialDeps = {
      formation: this.#formation,
      signal,
      setCondition: (condition) => this.#bucket.setCondition(condition),
      burst: () => clients.burst(),
      wroteAt: (node, from) => {
        const name = clients.nameOf(nodes.indexOf(node))
        const isMeant = ({ client, output, invokedAt }: ClientCall): boolean =>
          client === name && output === true && invokedAt >= from
        return calls.find(isMeant)?.returnedAt
      },
    }
    try {
      await Promise.all(nodes.map((node) => waitWrite(deps, node)))
      const outcome = await runTrial(deps, trialOf(this.#init, index))
      await Promise.all(nodes.map((node) => waitWrite(deps, node)))
      return { outcome, calls }
    } catch (error) {
      failed.abort(error)
      throw error
    }
  }

  /**
   * Checks a fault's history. The previous fault's keys are checked again, and then deleted.
   *
   * @returns the keys that were acknowledged during this fault
   */
  async #check(
    calls: readonly ClientCall[],
    before: readonly string[],
  ): Promise<readonly string[]> {
    const { nodes } = this.#formation
    const written = [
      ...new Set(calls.filter(({ output }) => output === true).map(({ key }) => key)),
    ]
    for (const node of nodes) {
      const found = await keysAt(node)
      this.#lost = [...before, ...written].filter((key) => !found.has(key)).length
      if (this.#lost > 0) throw new DrillFailedError(`${node.name} lacks acknowledged writes`)
    }
    const key = unexplainedKey(calls)
    if (key !== undefined) throw new DrillFailedError(`the calls of ${key} are not linearizable`)
    for (let at = 0; at < before.length; at += DELETES_MAX) {
      const some = before.slice(at, at + DELETES_MAX)
      await nodes[0]?.command('kv.txn', {
        success: some.map((old) => ({ type: 'delete', key: old })),
      })
    }
    return written
  }

  #report(): PairReport {
    const faults = this.#faults
    const [leader, follower] = [figuresOf(faults, 'leader'), figuresOf(faults, 'follower')]
    return { ok: true, ...this.#deps.history.counts, lost: this.#lost, leader, follower, faults }
  }
}

async function keysAt(node: DrillNode): Promise<ReadonlySet<string>> {
  const keys: string[] = []
  for (;;) {
    const after = keys.at(-1)
    const { items, more } = await node.command('kv.get', {
      key: '',
      isPrefix: true,
      ...(after && { after }),
    })
    keys.push(...items.map(({ key }) => key))
    if (!more) return new Set(keys)
  }
}
