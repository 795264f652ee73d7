import { mkdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { createDebianDownloads } from '../compose/debian-downloads.ts'
import type { OwnLoader } from '../core/own-loader.ts'
import { GuestImageError } from '../errors.ts'
import {
  type BuildContext,
  type GuestImageInit,
  openBuildContext,
  unpackPackages,
} from './build-context.ts'
import { copyReadable } from './kernel.ts'

/** The version of the cached directories. Increase it when their layout changes. */
const FORMAT = 1
/** The size of the flash for UEFI's variables, which machines and their disks rely on. */
const VARIABLES_BYTES = 540_672
/** Debian's package of each firmware, and its files below /usr/share. */
const PACKAGES = {
  bios: { name: 'seabios', code: 'seabios/bios-256k.bin', data: 'seabios/vgabios-stdvga.bin' },
  uefi: { name: 'ovmf', code: 'OVMF/OVMF_CODE_4M.fd', data: 'OVMF/OVMF_VARS_4M.fd' },
  // These variables have Microsoft's and Debian's keys, and Secure Boot enabled.
  'secure-uefi': {
    name: 'ovmf',
    code: 'OVMF/OVMF_CODE_4M.secboot.fd',
    data: 'OVMF/OVMF_VARS_4M.ms.fd',
  },
} as const

/** The world-readable files of a firmware, named after their places in an image. */
export interface FirmwareFiles {
  /** The firmware itself. */
  readonly kernelPath: string
  /** The video BIOS, or the initial variables of UEFI. */
  readonly initrdPath: string
}

/**
 * Returns Debian 13's SeaBIOS or OVMF, and downloads it if it is not cached. `secure-uefi` is
 * OVMF with Secure Boot, for a machine with `hasSecureBoot`.
 *
 * Rejects with `ERR_IMAGES_GUEST` and a suggested fix, as it always does for arm64.
 */
export async function prepareFirmware(
  kind: OwnLoader['firmware'] | 'secure-uefi',
  init: GuestImageInit = {},
): Promise<FirmwareFiles> {
  await using build = await openBuildContext(init)
  checkHasFirmware(build)
  const { name, code, data } = PACKAGES[kind]
  const folder = await build.cache.getOrBuild(`firmware-${kind}-${FORMAT}`, async (empty) => {
    await using apt = createDebianDownloads(build)
    const tree = join(empty, 'download')
    await mkdir(tree)
    const { files } = await apt.download(`the firmware ${name}`, tree, () => [[name]])
    await unpackPackages(files, tree, build)
    await copyReadable(join(tree, 'usr/share', code), join(empty, 'code'))
    await copyReadable(join(tree, 'usr/share', data), join(empty, 'data'))
    await rm(tree, { recursive: true })
    const { size } = await stat(join(empty, 'data'))
    if (kind !== 'bios' && size !== VARIABLES_BYTES) {
      const reason = `Debian's ${data} has ${size} bytes instead of ${VARIABLES_BYTES}`
      throw new GuestImageError({ reason, fix: 'update Mycelium' })
    }
  })
  return { kernelPath: join(folder, 'code'), initrdPath: join(folder, 'data') }
}

/** @throws {GuestImageError} if guests of this architecture cannot boot by their own loader */
export function checkHasFirmware({ architecture }: BuildContext): void {
  if (architecture === 'x86_64') return
  throw new GuestImageError({
    reason: 'a disk boots by its own loader only on x86-64',
    fix: 'import a disk with an ext4 root by --format raw or --format qcow2, without --boot',
  })
}
