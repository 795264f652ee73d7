/** The schema of a VM's definition in the shared state, and values derived from it. */
import { vmName } from '@mycelium/lan'
import { GATEWAYS_MAX, hostOf, LAN_MACS_PREFIX } from '@mycelium/lan/core'
import * as z from 'zod'
import { placementRules } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { snapshotListFields } from '@mycelium/storage/component'
import { applianceFields } from '../schemas/appliance.ts'
import { ADDRESSES_PREFIX } from '../constants.ts'
import { diskScrub } from '../schemas/disk-scrub.ts'
import { guestCpus, guestHardware } from '../schemas/hardware.ts'
import { cloudFields, deviceFields, FIRMWARES } from '../schemas/own-loader.ts'
import { vmTuning } from '../schemas/tuning.ts'
import {
  apartFrom,
  restartPolicy,
  sendMbitMax,
  unprotectedPolicy,
  vmPacing,
  vmPorts,
} from '../schemas/vm-schemas.ts'

/**
 * The most standbys. A lease record could list 16, but the initial copies would take all bandwidth.
 */
const STANDBYS_MAX = 4
/** The longest reason for a failed migration that a definition holds. */
export const REFUSAL_CHARS_MAX = 512

const node = z
  .string()
  .min(1)
  .max(64)
  .transform((id) => id as NodeId)

/** The id of a VM, or of the storage that a conversion has given it. */
export const storageId = z.string().regex(/^[0-9a-f]{16}$/)

/** An image that a VM has besides its own. */
export const extraImage = z.object({ name: z.string().max(64), digest: z.string().length(64) })

/** The definition of a VM. All nodes see the same one, and only authorities change it. */
const definition = z.object({
  /**
   * The format version. Daemons ignore VMs whose version they do not know.
   *
   * - 1: the guest gets its host's newest machine type and one CPU.
   * - 2: it has `hardware`.
   * - 3: it has `survive`.
   * - 4: it has a system disk or fields from `appliance.ts`.
   * - 5: its hardware has `gicVersion`, which earlier releases would drop. It may have everything
   *   from 3 and 4.
   * - 6: its `survive` is being changed or was changed, so its storage may have other names. It may
   *   have everything from 5.
   * - 7: it has `rollback`, `isFilling` or `isIsolated`. It may have everything from 6.
   * - 8: its rules have `require`, which earlier releases would not obey. It may have everything
   *   from 7.
   * - 9: it has a `namespace`, whose limits earlier releases would not enforce. It may have
   *   everything from 8.
   * - 10: it has `firmware`, `tuning`, `growsRoot`, or more than 60 `shutdownSeconds`. It may have
   *   everything from 9.
   * - 11: it has `userData`, or its hardware has `deviceVersion`. Earlier releases would run it
   *   without them. It may have everything from 10.
   * - 12: it has `lanMac`. Earlier releases would run it without that card. It may have everything
   *   from 11.
   * - 13: it has `tpm`, `firmwareImage` or `cdromImage`. It may have everything from 12.
   */
  version: z.literal([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13]),
  name: vmName,
  /** Distinguishes this VM from a later one with the same name. */
  id: storageId,
  image: z.object({
    name: z.string().max(64),
    digest: z.string().length(64),
    /** See `ImageRef`. Earlier releases drop these two when they rewrite the definition. */
    checkedAt: z.int().optional(),
    packages: z.string().optional(),
  }),
  memoryMebibytes: z.int().min(64).max(1_048_576),
  accelerator: z.enum(['kvm', 'tcg']),
  /** True if the user chose the accelerator, which is then kept across reboots. */
  keepsAccelerator: z.boolean().exactOptional(),
  /**
   * The virtual hardware, from version 2 on. With `survive` under KVM, each host replaces the CPU's
   * vendor, features and GIC with its own.
   */
  hardware: guestHardware.exactOptional(),
  /** Set if its disk boots by its own loader. Its image's digest fixes the firmware's files. */
  firmware: z.enum(FIRMWARES).exactOptional(),
  /** The files of the firmware for Secure Boot, which replace those of the VM's image. */
  firmwareImage: extraImage.optional(),
  /** The ISO in its second CD drive. */
  cdromImage: extraImage.optional(),
  /** True if it has a TPM. */
  tpm: z.boolean().optional(),
  ...deviceFields(),
  ...cloudFields(),
  /**
   * The sealed forms of `cloudInit`, which it replaces, and of the key of its TPM's state.
   * `secret.ts` has its other fields.
   */
  userData: z.looseObject({ text: z.string(), tpmKey: z.string() }).partial().optional(),
  cpus: guestCpus.default(1),
  /** Whether the guest is rebooted after it exits by itself. */
  restart: restartPolicy.default('no'),
  /** The desired number of standbys. */
  backups: z.int().min(0).max(STANDBYS_MAX),
  unprotected: unprotectedPolicy,
  /** Its hosts. The first one boots it when it is new or was stopped. */
  hosts: z.array(node).min(1).max(16),
  /** The one of its hosts that `rebalance` has added, and that does not count as a standby yet. */
  extraHost: node.optional(),
  /** When `autoRebalance` last moved it away from each machine, in Unix ms. */
  leftAt: z.record(z.string(), z.int()).optional(),
  /** Set while an upgrade replaces its host processes. `core/plan-renewal.ts` has the steps. */
  renewal: z.object({ home: node, hasExtraHost: z.boolean() }).optional(),
  /** How often the upgrade or renewal `version` has failed to move it, and the last reason. */
  failedMoves: z
    .object({ version: z.string(), count: z.int(), why: z.string().max(REFUSAL_CHARS_MAX) })
    .optional(),
  gateways: z.array(node).max(GATEWAYS_MAX),
  /** What survives a host failure. Absent means its memory. */
  survive: z.enum(['disk', 'restart']).exactOptional(),
  /** Its volume, if only its disk survives. */
  volume: z
    .object({
      /** The size. `volume resize` may have made the volume larger. */
      bytes: z.int().min(4_096),
      isEncrypted: z.boolean(),
      /**
       * The VM boots only at `written`. At `planned` the volume may be missing or partly written.
       */
      stage: z.enum(['planned', 'written', 'removed']),
    })
    .exactOptional(),
  /**
   * A disk that is replicated with its memory. A VM with neither disk nor volume loses all data
   * when it stops.
   */
  disk: z.object({ bytes: z.int().min(4_096) }).optional(),
  /** The last comparison of `disk`. It needs no version, since earlier releases keep the field. */
  scrub: diskScrub.optional(),
  /** The sizes that `disk` had before it grew, which a host that was away may still have. */
  earlierDiskBytes: z.array(z.int()).exactOptional(),
  /** True if `disk` is larger than its image's, so that our kernel grows the root file system. */
  growsRoot: z.boolean().exactOptional(),
  /** The size that counts for the quota, from before its volume begins to grow. */
  reservedDiskBytes: z.int().optional(),
  /** The ids in the names of its volume, and of its directory on each host. The default is `id`. */
  volumeId: storageId.optional(),
  folderId: storageId.optional(),
  /** The storage that a conversion is filling or, if there is none, that must be removed. */
  unusedVolumeId: storageId.optional(),
  unusedFolderId: storageId.optional(),
  /**
   * The ids of the directories that `vm accept-loss` has given up, which their machines keep.
   * Earlier releases keep this field and the next, and remove such a directory after a day.
   */
  setAsideFolderIds: z.array(storageId).optional(),
  /** The hosts of those directories, until each has said that its host process has ended. */
  formerHosts: z.array(node).optional(),
  /** A change of `survive` that is in progress. `core/disks/conversion.ts` has its fields. */
  conversion: z
    .object({
      id: storageId,
      to: z.enum(['memory', 'disk', 'restart']),
      stage: z.enum(['stopping', 'stopped', 'gathering']),
      epoch: z.string(),
      startsAgain: z.boolean(),
    })
    .optional(),
  /** The snapshots of `disk`. `rollback` is set for a volume too, whose list is its own. */
  ...snapshotListFields(),
  /** True until a clone or a restore has written all of its disk. It must not boot before. */
  isFilling: z.boolean().optional(),
  /** The id of that content, if its writing can be resumed. */
  fillId: z.string().optional(),
  /** True if the guest gets no route out and cannot reach other VMs, as a clone does. */
  isIsolated: z.boolean().optional(),
  /** If true, the image's disk is read-only, and `disk` or `volume` starts blank. */
  hasSystemDisk: z.boolean().exactOptional(),
  ...applianceFields(),
  /**
   * True if its size is a ceiling although it has `survive`. Earlier releases keep the field, but
   * would give the guest its whole size, so it is the later format `vm-cold-ceiling`.
   */
  hasColdCeiling: z.boolean().optional(),
  /**
   * If true, its hosts and `gateways` become gateways of its subnet, unless they already serve
   * another.
   */
  opensGateways: z.boolean().exactOptional(),
  /** Counts the changes that take effect only at boot, such as of its memory size. */
  shape: z.int().exactOptional(),
  /** True if it is stopped only to apply such a change. */
  startsAgain: z.boolean().optional(),
  /** True if it has never run. */
  isNew: z.boolean(),
  /** Absent if it has no network. */
  network: z
    .object({
      mac: z.string(),
      /** Its address with the prefix length. */
      address: z.string(),
      /** The guest's default router. */
      router: z.string().optional(),
    })
    .optional(),
  /** The MAC address of a second card, by which it is a device on the LAN. */
  lanMac: z.string().optional(),
  ports: vmPorts.default([]),
  sendMbitMax,
  ttlMs: z.int().min(100).max(60_000),
  pacing: vmPacing.optional(),
  /**
   * The target delay, which is unused while it has `survive`. It needs no version, since earlier
   * releases keep the field, and run the VM without a target.
   */
  maxDelayMs: z.int().optional(),
  tuning: vmTuning.optional(),
  apartFrom,
  rules: placementRules.optional(),
  isStopped: z.boolean(),
  /** True if a guest with its own loader is powered off without time to shut down. */
  isStopForced: z.boolean().optional(),
  /**
   * A migration request: the host that runs the VM under this fencing epoch must hand it over to
   * `to`.
   */
  move: z
    .object({
      to: node,
      epoch: z.string(),
      /** Identifies the request. */
      attempt: z.string().max(32).default(''),
      /** Why the migration failed. */
      refusal: z.string().max(REFUSAL_CHARS_MAX).exactOptional(),
    })
    .optional(),
  /**
   * A failover request: the host that runs the VM under this fencing epoch must kill itself if a
   * standby is in sync.
   */
  failover: z.object({ epoch: z.string() }).optional(),
  /**
   * The fencing epoch at the last boot request. A guest that had ended by that epoch may be booted
   * again.
   */
  bootEpoch: z.string().regex(/^\d{1,20}$/),
})

export type VmDefinition = z.output<typeof definition>

const checked = definition.refine(
  ({ version, hardware, survive, volume }) =>
    (version === 1) === (hardware === undefined) &&
    (version >= 6 || (version === 5) === (hardware?.gicVersion !== undefined)) &&
    (version >= 4 || (version === 3) === (survive !== undefined)) &&
    (survive !== undefined) === (volume !== undefined),
)

/** Returns true if a VM has any feature of version 4, as VMs owned by components do. */
export function isAppliance(vm: Partial<VmDefinition>): boolean {
  const { hasSystemDisk, belongsTo, bootFiles, privatePorts, shutdownSeconds } = vm
  const fields = [hasSystemDisk, belongsTo, bootFiles, privatePorts, shutdownSeconds]
  return vm.version === 4 || fields.some((field) => field !== undefined)
}

/**
 * Returns the lowest version that can express a VM with `hardware`, so that the most nodes can read
 * it.
 */
export function versionOf(vm: Partial<VmDefinition>): VmDefinition['version'] {
  const { conversion, volumeId, folderId, unusedVolumeId, unusedFolderId } = vm
  if (vm.tpm || vm.firmwareImage || vm.cdromImage) return 13
  if (vm.lanMac) return 12
  if (vm.userData || vm.hardware?.deviceVersion) return 11
  if (vm.firmware || vm.tuning || vm.growsRoot || (vm.shutdownSeconds ?? 0) > 60) return 10
  if (vm.namespace !== undefined) return 9
  if (vm.rules?.require) return 8
  if (vm.rollback ?? vm.isFilling ?? vm.isIsolated) return 7
  if (conversion ?? volumeId ?? folderId ?? unusedVolumeId ?? unusedFolderId) return 6
  if (vm.hardware?.gicVersion !== undefined) return 5
  if (isAppliance(vm)) return 4
  return vm.survive === undefined ? 2 : 3
}

/** Returns the definition with the version that its fields need. Version 1 stays as it is. */
export function withVersion(vm: VmDefinition): VmDefinition {
  return vm.hardware ? { ...vm, version: versionOf(vm) } : vm
}

export function encodeDefinition(value: VmDefinition): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value))
}

/** @returns undefined if the definition is invalid or of an unknown version */
export function decodeDefinition(bytes: Uint8Array): VmDefinition | undefined {
  try {
    const value: unknown = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes))
    // Unknown fields from a newer release are kept, so that they survive a rewrite.
    return { ...(value as object), ...checked.parse(value) }
  } catch {
    return undefined
  }
}

/**
 * Returns the definition after the guest has exited by itself under this fencing epoch. Containers
 * restart their program inside the guest, so `always` applies here only to a system on a disk or to
 * a guest that could not run its program at all.
 */
export function afterEnd(vm: VmDefinition, epoch: bigint): VmDefinition {
  if (vm.restart !== 'always' || vm.conversion) return { ...vm, isStopped: true }
  return { ...vm, isNew: false, bootEpoch: String(epoch) }
}

/**
 * Returns the name of the VM's volume. It includes the id, so a later VM of the same name has
 * another.
 */
export function volumeNameOf(vm: Pick<VmDefinition, 'name' | 'id' | 'volumeId'>): string {
  return `vm-${vm.name}-${(vm.volumeId ?? vm.id).slice(0, 8)}`
}

/** Returns the keys that reserve the VM's addresses. */
export function addressKeysOf({ network, lanMac }: VmDefinition): string[] {
  const keys = [
    network && ADDRESSES_PREFIX + hostOf(network.address),
    lanMac && LAN_MACS_PREFIX + lanMac,
  ]
  return keys.filter((key) => key !== undefined)
}
