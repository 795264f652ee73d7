import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { openPrivateFolder } from '@mycelium/disk'
import { type EndophyteHost, type EndophyteHostDeps, probeQemu } from '@mycelium/endophyte'
import type { BulkChannelProvider, NodeId } from '@mycelium/interface'
import type { MemoryComparison } from '../host-figures.ts'
import type { HostSetup } from '../host-wire.ts'
import type { StateReporter } from './state-reporter.ts'
import type { LeaseRelease } from './lease-release.ts'

/** What runs a guest here, or waits to, whatever of it survives. */
export interface HostedGuest {
  readonly host: Pick<
    EndophyteHost,
    'addEventListener' | 'stop' | 'shutDown' | 'handOver' | 'pressPowerButton'
  > &
    Partial<Pick<EndophyteHost, 'setPeers'>>
  /** Another host would go on with it. */
  readonly isSurvived: () => boolean
  /** Compares its memory with its standbys. Absent if its memory is not replicated. */
  readonly verify?: (checkpoints: number, signal: AbortSignal) => Promise<MemoryComparison>
}

export interface RoleContext {
  readonly vm: string
  readonly setup: HostSetup
  /** To the daemon of this node. */
  readonly near: BulkChannelProvider
  readonly teller: StateReporter
  readonly wills: LeaseRelease
  readonly peers: () => readonly NodeId[]
  /** From now on the daemon's orders are for this one. */
  readonly adopt: (guest: HostedGuest) => void
}

/** Resolves with why the VM does not run or wait here any more. */
export type GuestRole = (
  deps: EndophyteHostDeps,
  context: RoleContext,
) => Promise<Error | undefined>

export async function machineOf(
  setup: HostSetup,
  leaseSocket: string,
): Promise<EndophyteHostDeps['machine']> {
  const { accelerator, hardware, cpus, memoryMebibytes, mac, disk } = setup
  const { kernelPath, initrdPath, kernelArguments, systemDiskPath, scratch } = setup
  return {
    qemu: await probeQemu(hardware),
    accelerator,
    ...(hardware && { hardware }),
    vcpus: cpus,
    guest: { kernelPath, initrdPath },
    kernelArguments,
    memoryBytes: memoryMebibytes * 2 ** 20,
    leaseSocket,
    ...(mac !== undefined && { networkCard: { mac } }),
    ...(disk && { disk }),
    localDisks: [
      ...(systemDiskPath ? [{ path: systemDiskPath }] : []),
      ...(scratch ? [{ path: await makeScratch(scratch), isWritable: true }] : []),
    ],
  }
}

/** Sparse. What a guest wrote to it on this host before stays. @returns its path */
async function makeScratch({
  folder,
  sizeBytes,
}: NonNullable<HostSetup['scratch']>): Promise<string> {
  const path = join(await openPrivateFolder(folder), 'scratch')
  await using file = await open(path, 'a')
  // QEMU opens it as another user, by a descriptor; the folder keeps everybody else out.
  await file.chmod(0o666)
  await file.truncate(sizeBytes)
  return path
}
