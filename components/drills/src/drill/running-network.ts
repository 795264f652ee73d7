import { randomBytes } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import type { Paths } from '@mycelium/component'
import {
  carryOut,
  type CommandName,
  type CommandOptions,
  type CommandResult,
} from '../node-client.ts'
import {
  BOOT_MS_MAX,
  type Death,
  DEATHS,
  type FailoverInit,
  MEMORY_MIB,
  PROTECTED_MS_MAX,
  REDIS_PORT,
  TAKEOVER_MS_MAX,
} from './failover-options.ts'
import { type DeathReport, type FailoverReport, reportOf, UNSEEN } from './failover-report.ts'
import type { FailoverDeps } from './failover.ts'
import { DrillFailedError, until } from './until.ts'
import { WriterProcess } from './writer-process.ts'

/** The timeout for deleting the drill's VM at the end. */
const CLEAN_MS_MAX = 120_000

export interface RunningNetworkDeps extends Omit<FailoverDeps, 'folder' | 'clock'> {
  /** The paths of the local node. The client connects to the VM from this machine. */
  readonly paths: Paths
}

type Vm = CommandResult<'vm.show'>['vm']

/**
 * Runs the failover drill in a network that is in use. It creates a Redis VM, fails it over or
 * migrates it while a client writes over one connection, and deletes it. A violated guarantee goes
 * into the report. Rejects if a command fails or the drill is aborted.
 */
export async function drillRunningNetwork(
  init: FailoverInit,
  deps: RunningNetworkDeps,
): Promise<FailoverReport> {
  await using drill = new RunningNetworkDrill(init, deps)
  return await drill.run()
}

class RunningNetworkDrill implements AsyncDisposable {
  readonly #init: FailoverInit
  readonly #deps: RunningNetworkDeps
  readonly #name = `drill-${randomBytes(4).toString('hex')}`
  readonly #deaths: DeathReport[] = []
  #isMade = false

  constructor(init: FailoverInit, deps: RunningNetworkDeps) {
    this.#init = init
    this.#deps = deps
  }

  async run(): Promise<FailoverReport> {
    const { note, signal } = this.#deps
    const { backups, kills, deaths, slack, seconds } = this.#init
    const made = { name: this.#name, image: 'redis', memoryMebibytes: MEMORY_MIB, backups }
    const { vm } = await this.#ask('vm.create', made)
    const { accelerator: accel, address = '' } = vm
    const { reachedAt: [reached = `${address}:${REDIS_PORT}`] = [] } = vm
    this.#isMade = true
    note(`${this.#name}, a VM that runs Redis, is made at ${reached}`)
    const report = (found: Partial<FailoverReport> & Pick<FailoverReport, 'failures'>) =>
      reportOf({ accel, backups, kills: this.#deaths, ...found })
    const [host = '', port = ''] = reached.split(':')
    await using writer = new WriterProcess({ host, port: Number(port) }, [], signal)
    try {
      await this.#waitProtected()
      const { runId } = await writer.report(BOOT_MS_MAX * slack)
      note(`a client writes numbered keys to ${reached}, over one connection`)
      for (let number = 0; number < kills; number++) {
        await setTimeout(seconds * 1_000, undefined, { signal })
        await this.#survive(deaths[number % deaths.length] ?? 'failover', writer)
      }
      await setTimeout(seconds * 1_000, undefined, { signal })
      const verdict = await writer.conclude(runId, slack)
      const { traffic } = await this.#ask('vm.show', { name: this.#name })
      return report({ ...verdict, ...traffic })
    } catch (error) {
      if (!(error instanceof DrillFailedError)) throw error
      return report({ failures: [error.message] })
    }
  }

  /** Deletes the VM. It never rejects, so that it cannot hide the drill's result. */
  async [Symbol.asyncDispose](): Promise<void> {
    const { paths, note } = this.#deps
    const name = this.#name
    const options = { paths, signal: AbortSignal.timeout(CLEAN_MS_MAX) }
    try {
      // The VM may exist even if the response to its creation was lost.
      const { vms } = await carryOut('vm.list', {}, options)
      if (!vms.some((vm) => vm.name === name)) return
      await carryOut('vm.stop', { name }, options)
      await carryOut('vm.delete', { name }, options)
    } catch (error) {
      const fix = `mycelium vm stop ${name}, mycelium vm delete ${name}`
      if (this.#isMade) note(`${name} is left (${String(error)}): ${fix}`)
    }
  }

  async #survive(how: Death, writer: WriterProcess): Promise<void> {
    const { note } = this.#deps
    const timeoutMs = TAKEOVER_MS_MAX * this.#init.slack
    const { node: before } = await this.#vm()
    const { leader } = await this.#ask('members.list', {})
    const ledPrimary = before !== undefined && before === leader
    await writer.report(timeoutMs)
    const startedAt = performance.now()
    const command = how === 'move' ? 'vm.migrate' : 'vm.failover'
    const { vm } = await this.#ask(command, { name: this.#name })
    const ms = Math.round(performance.now() - startedAt)
    note(`${before ?? 'nobody'}, which runs it: ${DEATHS[how]}; ${vm.node} runs it after ${ms} ms`)
    const { gapMs, problem } = await writer.report(timeoutMs)
    this.#deaths.push({ how, ledPrimary, ...UNSEEN, clientGapMs: gapMs })
    if (problem !== undefined) throw new DrillFailedError(`the connection ended: ${problem}`)
    note(`the client's connection goes on; it waited ${gapMs} ms for one answer`)
    await this.#waitProtected()
  }

  async #waitProtected(): Promise<void> {
    const { signal, note } = this.#deps
    const { backups: standbyCount, slack } = this.#init
    const isProtected = async (): Promise<string | undefined> => {
      const { state, protectedBy, message } = await this.#vm()
      return state === 'running' && protectedBy.length >= standbyCount ? undefined : message
    }
    const timeoutMs = PROTECTED_MS_MAX * slack
    const ms = await until(isProtected, { signal, timeoutMs, what: 'protection' })
    note(`protected after ${(ms / 1_000).toFixed(1)} s`)
  }

  async #vm(): Promise<Vm> {
    return (await this.#ask('vm.show', { name: this.#name })).vm
  }

  async #ask<Name extends CommandName>(
    name: Name,
    input: CommandOptions<Name>,
  ): Promise<CommandResult<Name>> {
    const { paths, signal } = this.#deps
    return await carryOut(name, input, { paths, signal })
  }
}
