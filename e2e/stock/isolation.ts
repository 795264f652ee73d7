/** Runs a script of the rig where it reaches no network, and where nothing outlives it. */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { EXIT_MACHINE_LACKS } from '../../test-support/system.ts'
import { eventually } from '../support/released-network.ts'
import { STOCK_CACHE } from './root.ts'

const VARIABLE = 'MYCELIUM_STOCK_SITE'

/** The directories in which a run keeps its machines. */
export interface Site {
  /** For their disks. */
  readonly directory: string
  /** For their processes. */
  readonly cgroup: string
}

/** Exits with a message unless this machine can run system containers. */
export function requireRoot(command: string): void {
  if (process.getuid?.() === 0 && process.arch === 'x64') return
  console.error(`needs root on x86-64; try: sudo ${command}`)
  process.exit(EXIT_MACHINE_LACKS)
}

/** Returns the site of this process, which {@link runIsolated} must have started. */
export function currentSite(): Site {
  const site = process.env[VARIABLE]
  if (site === undefined) throw new Error('stock machines run only in namespaces of their own')
  return JSON.parse(site) as Site
}

/**
 * Runs a script in new network, mount and PID namespaces, and resolves to whether it succeeded.
 * The kernel ends all its processes with it, and its site is then removed.
 */
export async function runIsolated(script: string, args: readonly string[]): Promise<boolean> {
  mkdirSync(STOCK_CACHE, { recursive: true })
  const directory = mkdtempSync(join(STOCK_CACHE, 'run-'))
  const site: Site = { directory, cgroup: join(ownCgroup(), `mycelium-${basename(directory)}`) }
  mkdirSync(site.cgroup)
  // The shell is the namespace's first process, which reaps orphans.
  const line = [
    ...['--pdeathsig', 'KILL', 'unshare', '--net', '--pid', '--kill-child', '--mount-proc'],
    ...['sh', '-c', '"$@"; exit "$?"', 'sh'],
    ...[process.execPath, '--conditions=@mycelium/source', script, ...args],
  ]
  const env = { ...process.env, [VARIABLE]: JSON.stringify(site) }
  // The pipe closes when the last process of the namespace that has it is gone.
  const child = spawn('setpriv', line, { env, stdio: ['ignore', 'pipe', 'inherit'] })
  child.stdout.pipe(process.stdout)
  let isEnded = false
  const end = (): void => void (isEnded = child.kill('SIGKILL'))
  const signals = ['SIGHUP', 'SIGINT', 'SIGTERM'] as const
  for (const signal of signals) process.on(signal, end)
  await once(child, 'close')
  for (const signal of signals) process.off(signal, end)
  await removeCgroup(site.cgroup)
  rmSync(directory, { recursive: true })
  if (isEnded) process.exit(1)
  return child.exitCode === 0
}

/** Removes a cgroup with all below it, once their processes have exited. */
export async function removeCgroup(cgroup: string): Promise<void> {
  const events = join(cgroup, 'cgroup.events')
  await eventually(`the end of the processes in ${cgroup}`, async () =>
    assert.match(readFileSync(events, 'utf8'), /^populated 0$/m),
  )
  const below = readdirSync(cgroup, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ parentPath, name }) => join(parentPath, name))
  for (const path of [cgroup, ...below].sort().reverse()) rmdirSync(path)
}

function ownCgroup(): string {
  const args = ['--noheadings', '--first-only', '--types', 'cgroup2', '--output', 'TARGET']
  const mount = execFileSync('findmnt', args, { encoding: 'utf8' }).trim()
  return join(mount, /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '')
}
