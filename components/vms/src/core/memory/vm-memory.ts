/** How much memory the hosts of a VM need. */
import type { NodeId } from '@mycelium/interface'

/**
 * The `active` host runs the guest. A standby holds a checkpoint from which it can resume. Its
 * role keeps the released name `backup`.
 */
export type HostRole = 'active' | 'backup'

export interface GuestSize {
  readonly memoryMebibytes: number
  /** What survives a host failure. Absent means `memory`. */
  readonly survive?: 'memory' | 'disk' | 'restart' | undefined
  /** If it is below `memoryMebibytes`, that size is a ceiling, and this much is always reserved. */
  readonly memoryFloorMebibytes?: number | undefined
  /** True if the hosts of a guest without replicated memory keep it within its grant. */
  readonly hasColdCeiling?: boolean | undefined
  /** What a guest with a ceiling has lately needed, with a margin. Absent until it has booted. */
  readonly neededMebibytes?: number | undefined
  /** Absent for a guest that is only planned. */
  readonly hardware?: { readonly deviceVersion?: number | undefined } | undefined
  readonly accelerator?: string | undefined
}

/** The fields of a VM's definition that say whether it runs or is about to. */
export interface RunState {
  readonly isStopped?: boolean | undefined
  readonly startsAgain?: boolean | undefined
  readonly isFilling?: boolean | undefined
  readonly conversion?: { readonly startsAgain: boolean } | undefined
  readonly volume?: { readonly stage: string } | undefined
}

/** A VM that is already placed. */
export interface HostedVm extends GuestSize, RunState {
  /** Its hosts. The first one boots it. */
  readonly hosts: readonly NodeId[]
  /** The node that runs it now. */
  readonly active?: NodeId | undefined
}

/**
 * The largest buffer for pages in transit. Each page is staged once, so the buffer never exceeds
 * the guest's size. At this limit the guest is paused until the standbys catch up (the pacer's
 * `bufferBytes` in `@mycelium/ram`: 1 GiB, or half of that for round trips under 10 ms). That pause
 * is off on links of 100 ms and more, where a large guest that writes all its memory may need more.
 */
export const STAGING_MEBIBYTES_MAX = 1_024

/**
 * Each role's need in fifths of the guest's memory. The active host also keeps copies of a fifth of
 * the pages (`copiedPart` in `@mycelium/ram`).
 */
const FIFTHS: Readonly<Record<HostRole, number>> = { active: 6, backup: 5 }

/** What a guest with a ceiling gets above its floor for a boot and a deploy. */
const BOOT_MEBIBYTES = 256
/** What the host process and QEMU of a guest with a ceiling reserve. */
const PROCESS_MEBIBYTES = 144
/** What an emulator reserves besides, for translated code. It takes more if the machine has it. */
const EMULATOR_MEBIBYTES = 128
/** The buffer for pages in transit that all guests with a ceiling on one machine share. */
export const BURST_MEBIBYTES = 256
/** What such a machine keeps from its guests: that buffer, and as much for its own use. */
export const KEPT_MEBIBYTES: number = 2 * BURST_MEBIBYTES
/** If more is in use outside the grants, it keeps that and this much. */
export const FREE_MEBIBYTES_MIN = 128

/** Returns the MiB that such a machine keeps while this much is in use outside the grants. */
export function keptBeside(outsideMebibytes: number): number {
  return Math.max(KEPT_MEBIBYTES, outsideMebibytes + FREE_MEBIBYTES_MIN)
}

/** Returns true if nobody has named the guest's size. */
export function isGuessed(guest: Partial<GuestSize>): boolean {
  const { memoryMebibytes = 0, memoryFloorMebibytes = Infinity } = guest
  return memoryFloorMebibytes < memoryMebibytes
}

/** Returns true if the guest boots again after a failure, so that its standbys only wait. */
export function isCold({ survive = 'memory' }: Partial<GuestSize>): boolean {
  return survive !== 'memory'
}

/** Returns true if the guest's size is a ceiling. That needs a balloon, and hosts that drive it. */
export function isElastic(guest: Partial<GuestSize>): boolean {
  const { hardware, hasColdCeiling = false } = guest
  const isDriven = hardware?.deviceVersion === 2 && (hasColdCeiling || !isCold(guest))
  return isGuessed(guest) && (hardware === undefined || isDriven)
}

/**
 * Returns the guest with `hasColdCeiling` if it can have that, and without it otherwise. Huge pages
 * are all allocated at boot.
 *
 * @param mayGain - true if a guest that lacks it may get it now, which needs a boot
 */
export function withColdCeiling<
  Guest extends GuestSize & { readonly tuning?: { readonly hugePages?: unknown } | undefined },
>(guest: Guest, mayGain: boolean): Guest {
  const { hasColdCeiling: had = false, tuning } = guest
  const isPossible = isCold(guest) && isElastic({ ...guest, hasColdCeiling: true })
  const has = isPossible && !tuning?.hugePages && (had || mayGain)
  return has === had ? guest : { ...guest, hasColdCeiling: has || undefined }
}

/** Returns the MiB of its RAM that are reserved for a guest with a ceiling. */
export function leastGrant(guest: GuestSize): number {
  const { memoryMebibytes, memoryFloorMebibytes: floor = memoryMebibytes } = guest
  const { neededMebibytes = floor + BOOT_MEBIBYTES } = guest
  return Math.min(memoryMebibytes, Math.max(floor, neededMebibytes))
}

/** Returns the MiB that a guest with a ceiling reserves beside its RAM. */
export function overheadOf({ accelerator }: GuestSize): number {
  return PROCESS_MEBIBYTES + (accelerator === 'tcg' ? EMULATOR_MEBIBYTES : 0)
}

/**
 * Returns the MiB that a host needs for a guest of this size. QEMU's own overhead is small and not
 * counted.
 */
export function memoryNeeded(guestMebibytes: number, role: HostRole): number {
  const pages = Math.ceil((FIFTHS[role] * guestMebibytes) / 5)
  return pages + Math.min(guestMebibytes, STAGING_MEBIBYTES_MAX)
}

/**
 * Returns the MiB that a host reserves for a VM. A guest with a ceiling reserves the same in both
 * roles, so that a takeover needs no more. Any other reserves only its size if it is cold.
 */
export function memoryFor(guest: GuestSize, role: HostRole): number {
  if (isElastic(guest)) return leastGrant(guest) + overheadOf(guest)
  return isCold(guest) ? guest.memoryMebibytes : memoryNeeded(guest.memoryMebibytes, role)
}

/** Returns the largest guest that fits, in MiB. It is the inverse of {@link memoryNeeded}. */
export function largestGuest(freeMebibytes: number, role: HostRole): number {
  const small = Math.floor((5 * freeMebibytes) / (FIFTHS[role] + 5))
  if (small < STAGING_MEBIBYTES_MAX) return small
  return Math.floor((5 * (freeMebibytes - STAGING_MEBIBYTES_MAX)) / FIFTHS[role])
}

/**
 * Returns false for a stopped VM, which reserves nothing. One that is stopped only while it is
 * created or changed keeps its memory, so that it can boot afterwards.
 */
export function reservesMemory(vm: RunState): boolean {
  const { isStopped, startsAgain, isFilling, conversion, volume } = vm
  const isNew = isFilling === true || volume?.stage === 'planned'
  return !isStopped || isNew || startsAgain === true || conversion?.startsAgain === true
}

/** Returns the MiB that a node reserves for a VM. Every check for room counts with this. */
export function memoryReserved(node: NodeId, vm: HostedVm): number {
  const { hosts, active = hosts[0] } = vm
  if (!reservesMemory(vm)) return 0
  if (node === active) return memoryFor(vm, 'active')
  return hosts.includes(node) ? memoryFor(vm, 'backup') : 0
}

/** Returns the MiB that a node reserves for all these VMs. */
export function memoryTaken(node: NodeId, vms: readonly HostedVm[]): number {
  return vms.reduce((sum, vm) => sum + memoryReserved(node, vm), 0)
}

/** Returns the MiB that a node keeps from these VMs, because one of them has a ceiling. */
export function memoryKept(node: NodeId, vms: readonly HostedVm[]): number {
  return vms.some((vm) => isElastic(vm) && memoryReserved(node, vm) > 0) ? KEPT_MEBIBYTES : 0
}
