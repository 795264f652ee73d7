/**
 * Compares arm64 hosts with KVM. Their guests see the host's own CPU, so an equal MIDR is not
 * enough for two hosts to exchange a running guest.
 */
import type { GicVersion } from '../qemu/qemu-machine.ts'

/** What an arm64 host reports in addition to the MIDR of its first CPU. */
export interface ArmTraits {
  /** The GIC versions that its KVM can give guests. */
  readonly gicVersions: readonly GicVersion[]
  /** The distinct MIDRs of its cores, sorted. A vCPU may run on any of them. */
  readonly coreKinds: readonly string[]
  /** The system registers that its kernel saves for a vCPU. Absent if they could not be read. */
  readonly registers?: { readonly count: number; readonly digest: string }
}

export interface ArmGuest {
  /** The guest's GIC version. If it is absent, each host's QEMU chooses. */
  readonly gicVersion?: GicVersion | undefined
  readonly cpus: number
}

/** GICv2 has eight CPU interfaces. */
const GIC_2_CPUS_MAX = 8

/** Returns the GIC versions that support this many vCPUs, the best first. */
export function gicVersionsFor(cpus: number): readonly GicVersion[] {
  return cpus > GIC_2_CPUS_MAX ? [3] : [3, 2]
}

/**
 * Explains why `host` cannot load the state of a guest that runs on `source`. Returns undefined if
 * no obstacle is known without trying.
 *
 * @param way - `both` if the guest must also be able to move back
 */
export function whyCannotLoad(
  { host, source }: { readonly host: ArmTraits; readonly source: ArmTraits },
  guest: ArmGuest,
  way: 'one' | 'both',
): string | undefined {
  const [cores, sourceCores] = [host, source].map(({ coreKinds }) => coreKinds.join(' and '))
  if (cores !== sourceCores) {
    return `its cores are of the kinds ${cores}, and the VM runs on ${sourceCores}`
  }
  const [gic, sourceGic] = [host, source].map((one) => gicVersionOn(one, guest))
  if (gic !== sourceGic) return `it gives the VM a GICv${gic}, and the VM has a GICv${sourceGic}`
  const [own, other] = [host.registers, source.registers]
  if (own === undefined || other === undefined || own.digest === other.digest) return undefined
  // QEMU refuses a state with a register that it does not have. A longer list may have them all,
  // which lets a guest move to a host whose kernel was updated; the standby's trial finds out.
  if (way === 'one' && own.count > other.count) return undefined
  return (
    `its kernel gives guests other CPU registers (${own.count}) than the VM has ` +
    `(${other.count}): install the same kernel on all hosts`
  )
}

function gicVersionOn({ gicVersions }: ArmTraits, { gicVersion, cpus }: ArmGuest): GicVersion {
  return gicVersion ?? (gicVersions.includes(2) && cpus <= GIC_2_CPUS_MAX ? 2 : 3)
}

/** A vCPU has some hundred registers. The bounds keep other data from being taken for them. */
const REGISTERS_MIN = 32
const REGISTERS_MAX = 4_096
const COUNT_BYTES = 4
const ID_BYTES = 8
/** The first byte of an id: KVM_REG_ARM and KVM_REG_ARM64 of linux/kvm.h. */
const ID_PREFIXES = [0x40, 0x60]

/**
 * Finds the ids of the first vCPU's system registers in QEMU's device state, since no QMP command
 * lists them. They are stored as a 32-bit count and 64-bit ids in ascending order, all big-endian
 * (`cpreg_vmstate_indexes` in QEMU's target/arm/machine.c).
 *
 * @returns undefined if the state has no such list
 */
export function findRegisterIds(state: Uint8Array): readonly bigint[] | undefined {
  const view = new DataView(state.buffer, state.byteOffset, state.byteLength)
  for (let start = COUNT_BYTES; start < state.length; start++) {
    const count = view.getUint32(start - COUNT_BYTES)
    if (count < REGISTERS_MIN || count > REGISTERS_MAX) continue
    if (start + count * ID_BYTES > state.length) continue
    const ids: bigint[] = []
    for (let at = start; ids.length < count; at += ID_BYTES) {
      const id = view.getBigUint64(at)
      if (!ID_PREFIXES.includes(view.getUint8(at)) || id < (ids.at(-1) ?? 0n)) break
      ids.push(id)
    }
    if (ids.length === count) return ids
  }
  return undefined
}
