/** Asks systemd about this machine, and has it rebooted. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { NotReadyError, type Paths, REBOOT_UNIT, rebootRequestIn } from '@mycelium/component'

const ANSWER_MS_MAX = 5_000

/**
 * Returns true while the whole system shuts down or reboots. When only the unit stops or restarts,
 * the state is `running` or `degraded` (systemctl(1), is-system-running).
 */
export async function isShuttingDown(): Promise<boolean> {
  return (await systemctl('is-system-running')) === 'stopping'
}

/** @throws {NotReadyError} nothing on this machine would act on {@link requestReboot} */
export async function checkReboot(): Promise<void> {
  const isService = process.env['INVOCATION_ID'] !== undefined
  if (isService && (await systemctl('is-active', `${REBOOT_UNIT}.path`)) === 'active') return
  throw new NotReadyError('its node cannot reboot the machine', {
    fix: 'install its service anew: stop the node, and run sudo mycelium up --systemd there',
  })
}

/** Writes the file that a path unit of root watches. The daemon's sandbox cannot reboot. */
export async function requestReboot({ dataFolder }: Paths, bootId: string): Promise<void> {
  const path = rebootRequestIn(dataFolder, bootId)
  await checkReboot()
  if (existsSync(path)) return
  await rm(dirname(path), { recursive: true, force: true })
  await mkdir(dirname(path))
  await writeFile(path, '')
}

/** Returns what systemctl prints. Its exit code only repeats that, and it may not be installed. */
function systemctl(...args: readonly string[]): Promise<string> {
  return new Promise((resolve) => {
    execFile('systemctl', args, { timeout: ANSWER_MS_MAX }, (_, stdout) => resolve(stdout.trim()))
  })
}
