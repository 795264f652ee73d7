import { ipv4Bytes } from '@mycelium/interface/ipv4'
import * as z from 'zod'
import { UsageError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { applianceFields } from './appliance.ts'
import { GATEWAYS_MAX } from '../core/plan-vm-network.ts'
import type { UsedByVms } from '../core/vm-gateways.ts'
import { guestCpus, guestHardware } from './hardware.ts'
import {
  apartFrom,
  restartPolicy,
  sendMbitMax,
  unprotectedPolicy,
  vmName,
  vmPacing,
  vmPorts,
} from './commands.ts'

/** Of the name of the VM that has an address. */
const ADDRESSES_PREFIX = 'placement/vm-addresses/'
/** The in-sync set of a lease's record holds 16; fills of more would take all bandwidth. */
const BACKUPS_MAX = 4

const node = z
  .string()
  .min(1)
  .max(64)
  .transform((id) => id as NodeId)

/** What a VM is: alike for all nodes, and changed by authorities only. */
const definition = z.object({
  /**
   * 1: its guest finds whatever is the newest that its host has, and one processor. 3: it has
   * `survive`. 4: it has a system disk, or what `appliance.ts` names. 5: its hardware has
   * `gicVersion`, which earlier versions would drop; it may have all that 3 and 4 have.
   * Daemons leave those alone whose version they do not know.
   */
  version: z.literal([1, 2, 3, 4, 5]),
  name: vmName,
  /** Another VM that has this name one day has another. */
  id: z.string().regex(/^[0-9a-f]{16}$/),
  image: z.object({ name: z.string().max(64), digest: z.string().length(64) }),
  memoryMebibytes: z.int().min(64).max(1_048_576),
  accelerator: z.enum(['kvm', 'tcg']),
  /** Somebody asked for that one: it gets no other when it boots anew. */
  keepsAccelerator: z.boolean().exactOptional(),
  /** From version 2 on. */
  hardware: guestHardware.exactOptional(),
  cpus: guestCpus.default(1),
  /** Whether its guest is booted again that has ended by itself. */
  restart: restartPolicy.default('no'),
  /** Wanted beside the one that runs it. */
  backups: z.int().min(0).max(BACKUPS_MAX),
  unprotected: unprotectedPolicy,
  /** The first boots it when it was never started, or has been stopped. */
  hosts: z.array(node).min(1).max(16),
  gateways: z.array(node).max(GATEWAYS_MAX),
  /** What is left of it when its host dies. Absent: its memory. */
  survive: z.enum(['disk', 'restart']).exactOptional(),
  /** Its disk, where that is what survives. */
  volume: z
    .object({
      /** At first: it can be grown. */
      bytes: z.int().min(4_096),
      isEncrypted: z.boolean(),
      /** Only `written` boots. `planned`: it may be missing, or hold a part of the image. */
      stage: z.enum(['planned', 'written', 'removed']),
    })
    .exactOptional(),
  /** Copied with its memory. With neither it forgets everything when it is stopped. */
  disk: z.object({ bytes: z.int().min(4_096) }).optional(),
  /** The disk of its image is read-only; `disk` or `volume` begins blank. */
  hasSystemDisk: z.boolean().exactOptional(),
  ...applianceFields(),
  /** Its hosts and `gateways` become gateways of its network, unless they are of another. */
  opensGateways: z.boolean().exactOptional(),
  /** Counts changes of what its guest finds. */
  shape: z.int().exactOptional(),
  /** It is stopped for such a change alone. */
  startsAgain: z.boolean().optional(),
  /** It has never run. */
  isNew: z.boolean(),
  /** Absent: it has no network. */
  network: z
    .object({
      mac: z.string(),
      /** With the length of its network's prefix. */
      address: z.string(),
      /** The guest's way out. */
      router: z.string().optional(),
    })
    .optional(),
  ports: vmPorts.default([]),
  sendMbitMax,
  ttlMs: z.int().min(100).max(60_000),
  pacing: vmPacing.exactOptional(),
  apartFrom,
  isStopped: z.boolean(),
  /** Whoever runs it under this epoch of its lease is to give it to this node. */
  move: z
    .object({
      to: node,
      epoch: z.string(),
      /** Another wish has another. */
      attempt: z.string().max(32).default(''),
      /** Why it runs on where it was. */
      refusal: z.string().max(512).exactOptional(),
    })
    .optional(),
  /** Whoever runs it under this epoch of its lease is to die, if a backup holds it. */
  failover: z.object({ epoch: z.string() }).optional(),
  /** Of its lease when it was last to be booted: a guest that ended by then may begin anew. */
  bootEpoch: z.string().regex(/^\d{1,20}$/),
})

export type VmDefinition = z.output<typeof definition>

const checked = definition.refine(
  ({ version, hardware, survive, volume }) =>
    (version === 1) === (hardware === undefined) &&
    (version === 5) === (hardware?.gicVersion !== undefined) &&
    (version >= 4 || (version === 3) === (survive !== undefined)) &&
    (survive !== undefined) === (volume !== undefined),
)

/** Whether a VM has something that came with version 4, as those have that components run. */
export function isAppliance(vm: Partial<VmDefinition>): boolean {
  const { hasSystemDisk, belongsTo, bootFiles, privatePorts, shutdownSeconds } = vm
  const fields = [hasSystemDisk, belongsTo, bootFiles, privatePorts, shutdownSeconds]
  return vm.version === 4 || fields.some((field) => field !== undefined)
}

/** The lowest version that holds all of a VM with `hardware`, so that the most nodes read it. */
export function versionOf(vm: Partial<VmDefinition>): VmDefinition['version'] {
  if (vm.hardware?.gicVersion !== undefined) return 5
  if (isAppliance(vm)) return 4
  return vm.survive === undefined ? 2 : 3
}

export function encodeDefinition(value: VmDefinition): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value))
}

/** @returns nothing if it is none that this version understands */
export function decodeDefinition(bytes: Uint8Array): VmDefinition | undefined {
  try {
    const value: unknown = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes))
    // What a newer version has written beside it stays when this one writes it again.
    return { ...(value as object), ...checked.parse(value) }
  } catch {
    return undefined
  }
}

/**
 * What becomes of a VM whose guest has ended by itself under this epoch of its lease. Containers
 * start their programs again without that: only a system on a disk, or a guest that could not even
 * run its program, comes to this with `always`.
 */
export function afterEnd(vm: VmDefinition, epoch: bigint): VmDefinition {
  if (vm.restart !== 'always') return { ...vm, isStopped: true }
  return { ...vm, isNew: false, bootEpoch: String(epoch) }
}

/** @throws {UsageError} one of these TCP ports, or rows of them, must not be opened */
export function checkPrivate(
  { name, privatePorts }: Pick<VmDefinition, 'name' | 'privatePorts'>,
  ports: readonly { readonly guest: number; readonly count?: number }[],
): void {
  const found = privatePorts?.find((port) =>
    ports.some(({ guest, count = 1 }) => port >= guest && port < guest + count),
  )
  if (found !== undefined) throw new UsageError(`port ${found} of ${name} is private: take another`)
}

/** Another VM of the same name has another. */
export function volumeNameOf({ name, id }: Pick<VmDefinition, 'name' | 'id'>): string {
  return `vm-${name}-${id.slice(0, 8)}`
}

/** Where its address is written down as taken; nothing if it has none. */
export function addressKeyOf({ network }: VmDefinition): string | undefined {
  return network && ADDRESSES_PREFIX + hostOf(network.address)
}

/** Addresses and gateways that VMs have. */
export function usedBy(definitions: readonly VmDefinition[]): UsedByVms {
  return {
    addresses: new Set(
      definitions.flatMap(({ network }) => (network ? hostOf(network.address) : [])),
    ),
    gateways: new Set(definitions.flatMap(({ gateways }) => gateways)),
  }
}

/** Without the length of the prefix. */
export function hostOf(address: string): string {
  return address.replace(/\/.*$/, '')
}

/** A locally administered address (IEEE 802) that follows from the guest's IPv4 address. */
export function macOf(address: string): string {
  const parts = Array.from(ipv4Bytes(address), (part) => part.toString(16).padStart(2, '0'))
  return ['52', '54', ...parts].join(':')
}
