import { chmod } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { type Device, DEVICES_LISTED_MAX, noRootOn, readDevices } from '../core/disk-devices.ts'
import { runTool } from '../guest/tools.ts'
import { confined } from './confined.ts'
import { examineFile } from './file-part.ts'
import { systemSearchPath, type Workspace } from './workspace.ts'

/** The time limit for looking up one name, which normally takes milliseconds. */
const LOOKUP_TIMEOUT_MS = 60_000

/**
 * Checks that a disk can boot from a device.
 * @param diskPath - a raw disk, in its own directory in the workspace
 * @throws {Refusal} if a guest would find no system on the device
 */
export async function checkRootDevice(
  { diskPath, rootDevice }: { readonly diskPath: string; readonly rootDevice: string },
  workspace: Workspace,
): Promise<void> {
  const devices = await examineFile(diskPath, readDevices)
  // The user `nobody` starts in this directory. Its parents stay inaccessible.
  await chmod(dirname(diskPath), 0o711)
  await chmod(diskPath, 0o444)
  const examined: Device[] = []
  for (const [index, device] of devices.entries()) {
    const isAsked = index <= DEVICES_LISTED_MAX || device.path === rootDevice
    const lacks = isAsked && (await lacksSystem(diskPath, device, workspace))
    examined.push(lacks ? { ...device, content: 'ext4 without /sbin/init' } : device)
  }
  if (examined.some(({ path, content }) => path === rootDevice && content === 'ext4')) return
  throw noRootOn(rootDevice, examined)
}

/** True only if /sbin/init is surely absent. debugfs may be missing or too old for the disk. */
async function lacksSystem(path: string, device: Device, { signal }: Workspace): Promise<boolean> {
  if (device.content !== 'ext4' || device.isInUse) return false
  const file = `${basename(path)}?offset=${device.start}`
  const [command = '', ...args] = [...confined(0), 'debugfs', '-c', '-R', 'stat /sbin/init', file]
  const options = {
    cwd: dirname(path),
    searchPath: systemSearchPath(),
    timeoutMs: LOOKUP_TIMEOUT_MS,
  }
  const { complaint } = await runTool(command, args, { ...options, ...(signal && { signal }) })
  return complaint.includes('File not found')
}
