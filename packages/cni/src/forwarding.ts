/** Manages the sysctl `net.ipv4.ip_forward`, and records whether only pods need it. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readPrivateFile, removeFile, replaceFile } from '@mycelium/disk'

const FORWARDING = '/proc/sys/net/ipv4/ip_forward'
const BOOT_ID = '/proc/sys/kernel/random/boot_id'
/** This file holds the id of the boot in which forwarding was off. A later boot may turn it on. */
const FILE = 'forwarding-was-off'
const FILE_BYTES_MAX = 1_024

async function wasOff(folder: string): Promise<boolean> {
  const noted = await readPrivateFile(join(folder, FILE), FILE_BYTES_MAX)
  return noted !== undefined && (await readFile(BOOT_ID)).equals(noted)
}

/**
 * Turns forwarding on. A crash at any point leaves it off, or recorded and restricted.
 *
 * @param restrict - called first, with whether only pods need forwarding
 */
export async function enableForwarding(
  folder: string,
  restrict: (isForPodsOnly: boolean) => Promise<void>,
): Promise<void> {
  const isOff = (await readFile(FORWARDING, 'utf8')).trim() === '0'
  if (isOff) await replaceFile(join(folder, FILE), await readFile(BOOT_ID))
  await restrict(await wasOff(folder))
  if (isOff) await writeFile(FORWARDING, '1')
}

/** Turns forwarding off if it was off before {@link enableForwarding}. */
export async function restoreForwarding(folder: string): Promise<void> {
  if (await wasOff(folder)) await writeFile(FORWARDING, '0')
  await removeFile(join(folder, FILE))
}
