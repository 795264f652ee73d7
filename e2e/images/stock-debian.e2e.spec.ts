/** Tests a whole operating system as a protected VM. `-t uefi` or `-t bios` selects a variant. */
import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import { prepareFirmware } from '@mycelium/images'
import { NOT_X86 } from '@mycelium/test-support/counting-system'
import { prepareDebianDisk } from '@mycelium/test-support/debian-disk'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { NO_SSH } from '@mycelium/test-support/ssh-client'
import { runTool } from '@mycelium/test-support/system'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'
import { Place } from '../../packages/node/test/commands-kit.ts'

const NOT_TRIED = ONLY_LONG || NOT_X86 || NOT_CONTAINED || NO_SSH

it.skipIf(NOT_TRIED).for([
  ['uefi', 'virtio', 'virtio'],
  ['bios', 'sata', 'e1000'],
] as const)(
  `a stock Debian with %s, %s and %s survives deaths, a move and a power cut${NOT_TRIED}`,
  { timeout: 3_600_000 },
  async (variant, { signal }) => {
    await using place = new Place()
    chmodSync(place.folder, 0o711) // QEMU runs as another user
    const qemu = join(place.folder, 'qemu')
    // The machines have no Internet.
    runTool(process.execPath, ['test-support/fetch-qemu.ts', qemu])
    await prepareFirmware(variant[0])
    console.log(await runContained('stock-debian', signal, ...variant, prepareDebianDisk(), qemu))
  },
)
