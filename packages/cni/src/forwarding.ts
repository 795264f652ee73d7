/** The sysctl `net.ipv4.ip_forward`, and the record that it is on for pods alone. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readPrivateFile, removeFile, replaceFile } from '@mycelium/disk'

const FORWARDING = '/proc/sys/net/ipv4/ip_forward'
const BOOT_ID = '/proc/sys/kernel/random/boot_id'
/** It holds the id of the boot in which forwarding was found off: the next boot may turn it on. */
const FILE = 'forwarding-was-off'
const FILE_BYTES_MAX = 1_024

async function wasOff(folder: string): Promise<boolean> {
  const noted = await readPrivateFile(join(folder, FILE), FILE_BYTES_MAX)
  return noted !== undefined && (await readFile(BOOT_ID)).equals(noted)
}

/**
 * Turns forwarding on. A crash at any point leaves it off, or recorded and restricted.
 *
 * @param restrict - is called before, and told whether only pods need forwarding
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

/** Turns it off again if it was off. */
export async function restoreForwarding(folder: string): Promise<void> {
  if (await wasOff(folder)) await writeFile(FORWARDING, '0')
  await removeFile(join(folder, FILE))
}
