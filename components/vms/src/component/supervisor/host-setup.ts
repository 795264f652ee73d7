/** Builds the setup message that a daemon sends to a VM's host process. */
import { join } from 'node:path'
import { UsageError } from '@mycelium/component'
import { KERNEL_ARGUMENTS_BYTES_MAX } from '@mycelium/endophyte'
import { type BootImage, guestSettingArguments, ownLoaderOf } from '@mycelium/images'
import type { VmDefinition } from '../definition.ts'
import { diskNameOf, diskOf } from '../disks/disk-folders.ts'
import type { HostSetup } from '../../host-protocol/host-wire.ts'
import { type BootFiles, diskContentOf } from '../images/boot-files.ts'
import type { OpenedVm } from '../secret.ts'

interface Here extends Pick<HostSetup, 'self' | 'certificate'> {
  readonly diskFolder: string
  readonly ttlMsMin: number
}

type Kernel = Pick<BootImage, 'kernelArguments'>

export function setupOf(
  vm: OpenedVm,
  image: BootFiles,
  { diskFolder, ttlMsMin, ...here }: Here,
): HostSetup {
  const { accelerator, hardware, cpus, memoryMebibytes, network, gateways, ttlMs, hosts } = vm
  const { isNew, bootEpoch, unprotected, pacing, survive, volume } = vm
  const { hasSystemDisk, shutdownSeconds, shape, firmware, diskBus, networkModel } = vm
  const { kernelPath, initrdPath, diskPath, secondCdromPath } = image
  const systemDiskPath = hasSystemDisk && diskPath
  const cdromPath = ownLoaderOf(image)?.medium === 'cdrom' && diskPath
  const folder = join(diskFolder, diskNameOf(vm))
  const disk = diskOf(vm, diskFolder)
  return {
    ...{ ...here, id: vm.volumeId ?? vm.id, isNew, bootEpoch, gateways, unprotected },
    ...{ accelerator, cpus, memoryMebibytes, kernelPath, initrdPath },
    isFirst: hosts[0] === here.self,
    kernelArguments: kernelArgumentsOf(vm, image),
    ttlMs: Math.max(ttlMs, Math.ceil(ttlMsMin)),
    ...(hardware && { hardware }),
    ...(pacing && { pacing }),
    ...(vm.tuning && { tuning: vm.tuning }),
    ...(vm.privatePorts && { ownPorts: vm.privatePorts }),
    ...(survive && { survive: 'disk' }),
    ...(vm.hasColdCeiling && { hasColdCeiling: true }),
    ...(network && { mac: network.mac }),
    ...(vm.lanMac && { lanMac: vm.lanMac }),
    ...(disk && { disk: { ...disk, ...diskContentOf(vm, image) } }),
    ...(systemDiskPath && { systemDiskPath }),
    ...(cdromPath && { cdromPath }),
    ...(secondCdromPath && { secondCdromPath }),
    ...(vm.firmwareImage && { hasSecureBoot: true }),
    ...(vm.tpmKey && { tpmKey: vm.tpmKey }),
    ...(firmware && { firmware, ...dhcpOf(vm), ...seedOf(vm) }),
    ...(diskBus && { diskBus }),
    ...(networkModel && { networkModel }),
    ...(survive === 'restart' && volume && { scratch: { folder, sizeBytes: volume.bytes } }),
    ...(shutdownSeconds && { shutdownSeconds }),
    ...(shape && { shape }),
  }
}

function seedOf({ name, cloudInit, sshKeys }: VmDefinition): Pick<HostSetup, 'seed'> {
  if (cloudInit === undefined && sshKeys === undefined) return {}
  return { seed: { name, ...(cloudInit && { cloudInit }), ...(sshKeys && { sshKeys }) } }
}

function dhcpOf({ name, network, isIsolated = false }: VmDefinition): Pick<HostSetup, 'dhcp'> {
  if (network?.router === undefined) return {}
  return { dhcp: { address: network.address, router: network.router, hostName: name, isIsolated } }
}

/** @throws {UsageError} the VM's boot files are invalid or do not fit on the kernel command line */
export function checkKernelArguments(vm: VmDefinition, image: Kernel): void {
  if (vm.bootFiles === undefined) return
  let excess: number
  try {
    excess = Buffer.byteLength(kernelArgumentsOf(vm, image)) - KERNEL_ARGUMENTS_BYTES_MAX
  } catch (error) {
    throw new UsageError(`its boot files: ${(error as Error).message}`)
  }
  if (excess > 0) throw new UsageError(`its boot files take ${excess} bytes more than the limit`)
}

/** Returns the image's kernel arguments and the guest's settings. Its router is its name server. */
function kernelArgumentsOf(vm: VmDefinition, { kernelArguments }: Kernel): string {
  const { name, network, restart, volume, growsRoot, hasSystemDisk } = vm
  const { bootFiles, conversion, isIsolated, lanMac } = vm
  const [address, router] = [network?.address, isIsolated ? undefined : network?.router]
  const files = conversion ? { ...bootFiles, 'gather-volumes': 'yes' } : bootFiles
  const settings = guestSettingArguments({
    name,
    restart,
    ...(files && { files }),
    ...((volume ?? growsRoot) && !hasSystemDisk && { growsDisk: true }),
    ...(address !== undefined && {
      network: { address, ...(router !== undefined && { gateway: router }) },
    }),
    ...(router !== undefined && { nameServer: router }),
    ...(lanMac && { hasLanCard: true }),
  })
  return `${kernelArguments} ${settings}`
}
