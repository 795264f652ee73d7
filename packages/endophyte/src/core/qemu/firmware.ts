/** Describes the firmware, screen and tablet of a machine whose disk boots by its own loader. */
import { DESCRIPTOR, pathOf } from './qemu-descriptors.ts'

/** SeaBIOS, or the 4 MiB build of OVMF. */
export type Firmware = 'bios' | 'uefi'

/**
 * The space for UEFI's variables at the start of a VM's disk, which the guest's disk follows. They
 * are thereby in every replica, snapshot and backup of the disk.
 */
export const UEFI_AREA_BYTES: number = 2 ** 20
/** The size of OVMF's variable store. The rest of that space holds the state of a TPM. */
export const VARIABLES_BYTES = 540_672
/** Linux needs room for two frames, and one of 1280 by 800 pixels takes 4 MiB. */
const VIDEO_MEBIBYTES = 8

/** Returns the sizes of the blocks of memory outside RAM that the guest can write. */
export function deviceMemorySizes(firmware: Firmware): readonly number[] {
  return [VIDEO_MEBIBYTES * 2 ** 20, ...(firmware === 'uefi' ? [VARIABLES_BYTES] : [])]
}

/** Matches QEMU's names of those blocks, and of UEFI's code, which all hosts have as a file. */
export const SEPARATE_BLOCKS: RegExp = /^system\.flash[01]$|\/vga\.vram$/

/** Returns the name of the block node that is the guest's disk. */
export function guestDiskNode(firmware: Firmware | undefined): string {
  return firmware === 'uefi' ? 'guest-disk' : 'disk'
}

/** Returns QEMU's arguments. They must follow those that define the block node `disk`. */
export function firmwareArguments(firmware: Firmware): readonly string[] {
  // OVMF has its own driver for this card.
  const videoBios = firmware === 'bios' ? pathOf(DESCRIPTOR.initrd) : ''
  return [
    ...(firmware === 'bios' ? ['-bios', pathOf(DESCRIPTOR.kernel)] : flashArguments()),
    ...['-device', `VGA,vgamem_mb=${VIDEO_MEBIBYTES},romfile=${videoBios}`],
    // The VNC server gets its socket when the first viewer comes. No viewer can exclude others.
    ...['-vnc', 'none,share=ignore'],
    // A tablet keeps the guest's pointer under the viewer's.
    ...['-device', 'qemu-xhci', '-device', 'usb-tablet'],
    // This ROM would come from the host's QEMU, and so differ between hosts.
    ...['-global', 'apic-common.vapic=off'],
    // Nothing would wake a guest that sleeps.
    ...['-global', 'ICH9-LPC.disable_s3=1', '-global', 'ICH9-LPC.disable_s4=1'],
  ]
}

/**
 * Only code in the CPU's system management mode may write the flash, so that the guest's system
 * cannot change the keys. The memory of that mode is a part of guest RAM.
 */
export const SECURE_BOOT_ARGUMENTS: readonly string[] = [
  ...['-machine', 'smm=on'],
  ...['-global', 'driver=cfi.pflash01,property=secure,value=on'],
]

/**
 * Returns the arguments for a TPM whose control channel has this descriptor. The interface CRB and
 * the Physical Presence Interface would each have memory that no checkpoint includes.
 */
export function tpmArguments(descriptor: number): readonly string[] {
  return [
    ...['-chardev', `socket,id=tpm,fd=${descriptor}`, '-tpmdev', 'emulator,id=tpm,chardev=tpm'],
    ...['-device', 'tpm-tis,tpmdev=tpm,ppi=off'],
  ]
}

function flashArguments(): readonly string[] {
  const nodes = [
    `driver=file,node-name=uefi,filename=${pathOf(DESCRIPTOR.kernel)},locking=off,read-only=on`,
    `driver=raw,node-name=variables,file=disk,size=${VARIABLES_BYTES}`,
    `driver=raw,node-name=guest-disk,file=disk,offset=${UEFI_AREA_BYTES},discard=unmap`,
  ]
  const flash = ['-machine', 'pflash0=uefi,pflash1=variables']
  return [...nodes.flatMap((node) => ['-blockdev', node]), ...flash]
}
