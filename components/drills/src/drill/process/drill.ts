import { setTimeout } from 'node:timers/promises'
import type { DrillNode } from '../drill-node.ts'
import { DrillFailedError } from '../until.ts'
import { createWire } from '../wire.ts'
import { ClientProcess } from './client-process.ts'
import { CounterNetwork, MACHINE_COUNT, type ProcessDeps } from './counter-network.ts'
import { PROCESS_DEATHS, type ProcessDrillInit } from './options.ts'
import type { ProcessDrillReport, ProcessKill } from './report.ts'

/**
 * Fails the replicas of a process one after another under one client connection, and then cuts
 * all power. A violated guarantee goes into the report. Rejects if the drill is aborted or cannot
 * continue.
 */
export async function drillProcess(
  init: ProcessDrillInit,
  deps: ProcessDeps,
): Promise<ProcessDrillReport> {
  await using wire = await createWire(MACHINE_COUNT, deps.signal)
  await using network = new CounterNetwork(deps, wire, init.slack)
  return await new ProcessDrill(init, deps, network).run()
}

class ProcessDrill {
  readonly #init: ProcessDrillInit
  readonly #deps: ProcessDeps
  readonly #network: CounterNetwork
  readonly #windowMs: number
  readonly #kills: ProcessKill[] = []
  #replacement: ProcessDrillReport['replacement'] = null
  #powerCut: ProcessDrillReport['powerCut'] = null
  #responses = 0
  #step = 'forming'

  constructor(init: ProcessDrillInit, deps: ProcessDeps, network: CounterNetwork) {
    this.#init = init
    this.#deps = deps
    this.#network = network
    this.#windowMs = Math.round(init.seconds * 1_000)
  }

  async run(): Promise<ProcessDrillReport> {
    const { kills, leaderKills } = this.#init
    try {
      await this.#network.start()
      await using client = new ClientProcess(this.#network)
      const { first } = await client.report()
      if (first !== 1) throw new DrillFailedError(`the first count is ${first}`)
      this.#deps.note('a counter runs on three of five nodes, and a client enters at another')
      await this.#settle(client)
      for (let turn = 0; turn < kills; turn++) await this.#survive(client, 'follower', turn)
      for (let turn = 0; turn < leaderKills; turn++) await this.#survive(client, 'leader', turn)
      const dead = await this.#replace(client)
      await this.#cutPower(client, dead)
      return this.#report()
    } catch (error) {
      if (!(error instanceof DrillFailedError)) throw error
      return { ...this.#report(), ok: false, problem: `${this.#step}: ${error.message}` }
    }
  }

  /** Measures a window without a fault, one that begins with a death, and the node's return. */
  async #survive(client: ClientProcess, role: ProcessKill['role'], turn: number): Promise<void> {
    const { deaths } = this.#init
    const how = deaths[this.#kills.length % deaths.length] ?? 'kill'
    this.#step = `failure ${this.#kills.length + 1} (a ${role} ${PROCESS_DEATHS[how]})`
    const usualWaitMs = await this.#takeWaitMs(client, this.#windowMs)
    const nodes = (await this.#network.waitHealthy())[role]
    const victim = nodes[Math.floor(turn / deaths.length) % nodes.length]!
    // The polls for the roles belong to neither window.
    await this.#takeWaitMs(client)
    if (how === 'kill') await victim.killDaemon()
    else victim.freeze(true)
    const waitMs = await this.#takeWaitMs(client, this.#windowMs)
    if (how === 'kill') victim.up()
    else victim.freeze(false)
    const returnWaitMs = await this.#settle(client)
    this.#kills.push({ role, how, node: victim.name, usualWaitMs, waitMs, returnWaitMs })
    this.#deps.note(`${this.#step}: the client waited ${waitMs} ms, and ${usualWaitMs} ms before`)
  }

  /** Kills a follower for good, and returns its node. */
  async #replace(client: ClientProcess): Promise<DrillNode> {
    this.#step = 'a follower stays dead'
    const victim = (await this.#network.waitHealthy()).follower[0]!
    const startedAt = performance.now()
    await victim.killDaemon()
    if (this.#init.move) await this.#network.moveFrom(victim)
    await this.#network.waitHealthy(victim)
    const afterMs = Math.round(performance.now() - startedAt)
    this.#replacement = { afterMs, waitMs: await this.#takeWaitMs(client) }
    this.#deps.note(`${this.#step}: its replica is replaced after ${afterMs} ms`)
    return victim
  }

  async #cutPower(client: ClientProcess, dead: DrillNode): Promise<void> {
    this.#step = 'all nodes lose power'
    await this.#network.cutPower()
    const { count: countBefore } = await client.ended()
    this.#responses = countBefore
    for (const node of this.#network.formation.nodes) if (node !== dead) node.up()
    await this.#network.waitHealthy(dead)
    await using next = new ClientProcess(this.#network)
    const { first: countAfter } = await next.report()
    this.#powerCut = { countBefore, countAfter }
    // The one unanswered request may have been counted.
    if (countAfter <= countBefore || countAfter > countBefore + 2)
      throw new DrillFailedError(`the count ${countAfter} came after ${countBefore}`)
  }

  /**
   * Keeps the start of a daemon out of the next window, and returns the longest wait meanwhile.
   * A daemon that is ready still compiles code, so two more windows pass.
   */
  async #settle(client: ClientProcess): Promise<number> {
    await this.#network.waitHealthy()
    return await this.#takeWaitMs(client, 2 * this.#windowMs)
  }

  /** Lets `forMs` pass, and returns the client's longest wait since the last call. */
  async #takeWaitMs(client: ClientProcess, forMs = 0): Promise<number> {
    await setTimeout(forMs, undefined, { signal: this.#deps.signal })
    const { count, waitMs } = await client.report()
    this.#responses = count
    return waitMs
  }

  #report(): ProcessDrillReport {
    return {
      ok: true,
      windowMs: this.#windowMs,
      responses: this.#responses,
      kills: this.#kills,
      replacement: this.#replacement,
      powerCut: this.#powerCut,
    }
  }
}
