/** Installs and controls the node's systemd unit. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile, realpath, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import {
  NotReadyError,
  type Paths,
  REBOOT_UNIT,
  rebootRequestIn,
  systemPaths,
} from '@mycelium/component'
import type { LocalNode } from '@mycelium/component/cli'
import type { Machine } from './core/setup-plan.ts'
import {
  isUnitOf,
  NEEDRESTART_FILE,
  renderRebootUnits,
  renderUnit,
  renderWritable,
} from './core/systemd-unit.ts'

const UNIT = 'mycelium.service'
export const UNIT_PATH: string = `/etc/systemd/system/${UNIT}`
const REBOOT_UNIT_PATH = `/etc/systemd/system/${REBOOT_UNIT}`

/** Returns the text of the installed unit, if there is one. */
export async function readUnit(): Promise<string | undefined> {
  return await readFile(UNIT_PATH, 'utf8').catch(() => undefined)
}

/** Collects what decides whether the node can be installed as a service. */
export async function examineMachine(node: LocalNode, { dataFolder }: Paths): Promise<Machine> {
  const unit = await readUnit()
  return {
    hasSystemd: existsSync('/run/systemd/system'), // the test of sd_booted(3)
    isRoot: process.geteuid?.() === 0,
    program: node.serviceCommand(),
    dataFolder,
    hasOtherUnit: unit !== undefined && !isUnitOf(unit, dataFolder),
  }
}

/**
 * Returns a unit that runs this program. Paths are explicit, because a unit has neither the
 * environment nor the home directory of the user who installs it.
 *
 * @param args - further arguments of `up`
 */
export async function unitOf(
  node: LocalNode,
  paths: Paths,
  args: readonly string[] = [],
): Promise<string> {
  const { dataFolder, configFolder, socket } = paths
  const system = systemPaths()
  const program = node.serviceCommand()
  const command = [
    ...program,
    'up',
    ...(socket === system.socket ? [] : ['--data-dir', dataFolder]),
    ...(configFolder === system.configFolder ? [] : ['--config-dir', configFolder]),
    ...args,
  ]
  // If the configuration cannot be read, the daemon reports the error when it starts.
  const configured = await node.configuredPaths(paths).catch(() => [])
  const named = [...program, dataFolder, configFolder, ...configured]
  const real = await Promise.all(named.map((path) => realpath(path).catch(() => path)))
  const { uid } = await stat(dataFolder).catch(() => ({ uid: 0 }))
  return renderUnit({ command, dataFolder, needs: [...named, ...real], uid })
}

/** Returns the drop-in that makes a directory writable. Each directory has its own file. */
export async function dropInOf(directory: string): Promise<{ path: string; text: string }> {
  const id = createHash('sha256').update(directory).digest('hex').slice(0, 8)
  const real = await realpath(directory).catch(() => directory)
  return { path: `${UNIT_PATH}.d/writable-${id}.conf`, text: renderWritable(directory, real) }
}

/** Replaces a unit file. If that fails, the old file is unchanged. */
export async function writeUnitFile(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true })
  try {
    await writeFile(`${path}.new`, text, { mode: 0o644, flush: true })
    await rename(`${path}.new`, path)
  } catch (error) {
    await rm(`${path}.new`, { force: true }).catch(() => {})
    throw error
  }
}

/**
 * Writes the units that reboot the machine for the node, which the node's unit starts, and the
 * exception for needrestart. An existing exception is the package's or the administrator's.
 */
export async function writeCompanionFiles({ dataFolder }: Paths): Promise<void> {
  const { path, service } = renderRebootUnits(rebootRequestIn(dataFolder, ''))
  await writeUnitFile(`${REBOOT_UNIT_PATH}.service`, service)
  await writeUnitFile(`${REBOOT_UNIT_PATH}.path`, path)
  if (!existsSync(NEEDRESTART_FILE.path))
    await writeUnitFile(NEEDRESTART_FILE.path, NEEDRESTART_FILE.text)
}

/** Makes systemd read its files again, and restarts the unit if it runs. */
export async function reloadUnit(): Promise<void> {
  await systemctl('daemon-reload')
  await systemctl('try-restart', UNIT)
}

/** Starts the unit that has been written, now and at each boot. */
export async function startUnit(): Promise<void> {
  await systemctl('daemon-reload')
  await systemctl('enable', UNIT)
  await restartUnit()
}

async function restartUnit(): Promise<void> {
  // A restart does not clear the count of failures if the unit is waiting for its next attempt.
  // This command fails if systemd has unloaded the unit, and then there is no count.
  await systemctl('reset-failed', UNIT).catch(() => {})
  // A failure shows in the unit's state, and the journal has a better reason than systemctl.
  await systemctl('restart', UNIT).catch(() => {})
}

export interface UnitState {
  /** True if the unit starts at boot. */
  readonly isEnabled: boolean
  /** True if the daemon runs. */
  readonly isActive: boolean
  /** True if the daemon runs, or systemd is about to start it. */
  readonly isStarted: boolean
  /** True if the daemon has been restarted after a failure. */
  readonly hasRestarted: boolean
}

export async function unitState(): Promise<UnitState> {
  const state = await systemctl('show', '--property=UnitFileState,ActiveState,NRestarts', UNIT)
  return {
    isEnabled: /^UnitFileState=enabled$/m.test(state),
    isActive: /^ActiveState=active$/m.test(state),
    isStarted: /^ActiveState=activ(?:e|ating)$/m.test(state),
    hasRestarted: /^NRestarts=[1-9]/m.test(state),
  }
}

/** Returns true if systemd runs the node of these paths, or is about to start it. */
export async function isServiceStarted({ dataFolder }: Paths): Promise<boolean> {
  return isUnitOf((await readUnit()) ?? '', dataFolder) && (await unitState()).isStarted
}

/**
 * Puts an earlier unit back into its earlier state.
 *
 * @param text - the earlier unit, or undefined to remove the unit
 */
export async function restoreUnit(text: string | undefined, state: UnitState): Promise<void> {
  if (text === undefined || !state.isStarted) await systemctl('stop', UNIT)
  if (text === undefined || !state.isEnabled) await systemctl('disable', '--no-reload', UNIT)
  await (text === undefined ? rm(UNIT_PATH) : writeUnitFile(UNIT_PATH, text))
  for (const suffix of text === undefined ? ['path', 'service'] : [])
    await rm(`${REBOOT_UNIT_PATH}.${suffix}`, { force: true })
  await systemctl('daemon-reload')
  if (text !== undefined && state.isStarted) await restartUnit()
}

/** Returns the last error message with which the unit's daemon has exited. */
export async function lastUnitError(sinceUnixMs: number): Promise<string | undefined> {
  const since = `--since=@${Math.floor(sinceUnixMs / 1_000)}`
  const args = [`--unit=${UNIT}`, since, '--lines=50', '--output=cat']
  const { stdout } = await promisify(execFile)('journalctl', args).catch(() => ({ stdout: '' }))
  return [...stdout.matchAll(/^mycelium: (.*)$/gm)].at(-1)?.[1]
}

async function systemctl(...args: readonly string[]): Promise<string> {
  try {
    return (await promisify(execFile)('systemctl', args)).stdout
  } catch (cause) {
    const { stderr, message } = cause as Error & { readonly stderr?: string }
    throw new NotReadyError(`systemctl ${args.join(' ')}: ${stderr || message}`, { cause })
  }
}
