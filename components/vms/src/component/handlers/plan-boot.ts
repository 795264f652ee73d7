import type { GuestHardware, GuestPlatform } from '@mycelium/endophyte'
import { versionOf, type VmDefinition } from '../definition.ts'
import { planPlatform, type PlatformPlan, sharedPlatform } from '../placement/fit-hosts.ts'
import type { VmManager } from '../vm-manager.ts'
import { isUsable } from '../volume/describe-disk.ts'

/**
 * Chooses the hosts and platform for a VM that boots again, since the machines may have changed.
 */
export async function planBoot(vms: VmManager, vm: VmDefinition): Promise<Partial<VmDefinition>> {
  const { accelerator, keepsAccelerator, hardware, cpus } = vm
  if (hardware === undefined) {
    const hosts = [...(await vms.placement.plan(vm))]
    return { hosts, ...(await nameHardware(vms, { ...vm, hosts })) }
  }
  const wishes = {
    architecture: hardware.architecture,
    accelerator: keepsAccelerator ? accelerator : undefined,
    cpus,
    before: { accelerator, hardware },
    namesGic: hardware.gicVersion !== undefined,
    enablesAvx: vms.formats.mayEnableAvx,
  }
  const known = await vms.placement.hosts(vm)
  // Normally the remaining hosts replace lost ones. If none is left, other nodes can boot the VM if
  // they reach its volume.
  const hasHost = known.some(({ node }) => vm.hosts.includes(node))
  const isMoved = !hasHost && isUsable(await vms.volumes.show(vm))
  const wish = { ...vm, ...vms.placement.withDrains(vm), lost: new Set(isMoved ? vm.hosts : []) }
  const plan = planPlatform(known, wishes, wish)
  const platform = plan && withDevicesOf(hardware, plan)
  const version = versionOf({ ...vm, ...platform })
  return { ...platform, version, hosts: [...(plan ?? vm).hosts] }
}

/** A VM that changes its platform keeps its devices, unless one of its hosts cannot offer them. */
function withDevicesOf(
  { deviceVersion }: GuestHardware,
  { platform, hosts, candidates }: PlatformPlan,
): GuestPlatform {
  const lacks = candidates.some(
    ({ node, abilities }) => hosts.includes(node) && !abilities?.hasOffloads,
  )
  if (deviceVersion === undefined || lacks) return platform
  return { ...platform, hardware: { ...platform.hardware, deviceVersion } }
}

/**
 * Upgrades a version 1 definition to name its hardware at a reboot, if all its hosts and gateways
 * can read that.
 */
async function nameHardware(vms: VmManager, vm: VmDefinition): Promise<Partial<VmDefinition>> {
  const leading = await vms.nodes.findGateways()
  const areNew = vm.gateways.every((node) => leading.some((one) => one.node === node && !one.isOld))
  const platform = sharedPlatform(await vms.placement.hosts(vm), vm)
  return areNew && platform ? { version: 2, ...platform } : {}
}
