/**
 * Runs a try in a child process. The daemon's own process stays as the supervisor, so a crash or a
 * hang is undone with or without an init system, and the node keeps its process id.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import type { NetworkSettings, ReleaseTry } from '@mycelium/component'
import { type Health, regressionOf } from '@mycelium/component/core'
import { environmentOf, type Program } from '@mycelium/management/releases'
import { ownLaunch } from '../../launch.ts'
import type { DaemonInit } from '../daemon.ts'
import { STOP_MS_MAX, type TrialOrder, type TrialReport } from './messages.ts'

/** A child process that has sent nothing for this long counts as hung. */
const SILENCE_MS = 3_000
const CHECK_INTERVAL_MS = 100

export interface Supervision {
  /** The health of the daemon that has just stopped. */
  readonly before: Health
  readonly signal: AbortSignal
}

export interface ChildInit extends Omit<ReleaseTry, 'id'> {
  readonly program: Program
  readonly settings: NetworkSettings
}

/** Resolves when the child process has ended, to the reason why the try failed, if it did. */
export async function runChild(
  { paths, effective, isDev = false }: DaemonInit,
  { program, release, settings, holdMs, unhealthyMsMax, limitMs }: ChildInit,
  { before, signal }: Supervision,
): Promise<string | undefined> {
  if (signal.aborted) return undefined
  const args = [program.script, 'internal', 'try', '--config-dir', paths.configFolder]
  const child = spawn(program.node, [...process.execArgv, ...args], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    env: environmentOf({ installed: ownLaunch().installed, release }),
  })
  const verdict = Promise.withResolvers<string | undefined>()
  const exited = exitOf(child)
  void exited.then((how) => verdict.resolve(`its daemon crashed (${how})`))
  const startedAt = performance.now()
  let heardAt = -Infinity
  let healthyAt = startedAt
  let healthySince: number | undefined
  let regression: string | undefined
  const isHung = (): boolean => performance.now() - heardAt > SILENCE_MS
  child.on('message', (report: TrialReport) => {
    heardAt = performance.now()
    if ('failure' in report) return verdict.resolve(`its daemon did not start: ${report.failure}`)
    if ('crash' in report) return verdict.resolve(`its daemon crashed: ${report.crash}`)
    regression = regressionOf({ before, now: report.health })
    if (regression === undefined) healthyAt = heardAt
    healthySince = regression === undefined ? (healthySince ?? heardAt) : undefined
    if (heardAt - (healthySince ?? heardAt) >= holdMs) verdict.resolve(undefined)
  })
  const order: TrialOrder = {
    paths,
    local: effective.local,
    settings,
    limitMs,
    isDev,
    reached: before.reached,
  }
  // A child process that cannot take the order exits, which is reported.
  child.send(order, () => {})
  const checks = setInterval(() => {
    const now = performance.now()
    if (signal.aborted) return verdict.resolve(undefined)
    if (now - startedAt < limitMs && now - healthyAt < unhealthyMsMax) return
    const why = isHung() ? 'its daemon did not respond' : (regression ?? 'it was not yet stable')
    verdict.resolve(
      `after ${(now - startedAt < limitMs ? unhealthyMsMax : limitMs) / 1_000} s, ${why}`,
    )
  }, CHECK_INTERVAL_MS)
  const failure = await verdict.promise
  clearInterval(checks)
  child.kill(isHung() ? 'SIGKILL' : 'SIGTERM')
  const kill = setTimeout(() => child.kill('SIGKILL'), STOP_MS_MAX)
  await exited
  clearTimeout(kill)
  return failure
}

/** Resolves to the exit code or signal of a process, or to the reason why it did not start. */
function exitOf(child: ChildProcess): Promise<string> {
  return new Promise((resolve) => {
    child.on('error', ({ message }) => resolve(message))
    child.once('exit', (code, killedBy) => resolve(killedBy ?? `exit code ${code}`))
  })
}
