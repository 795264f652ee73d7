/**
 * Lowers or omits the settings of a manifest that the hosts or the image cannot give. Earlier
 * releases ignored these settings, so none of them may keep a manifest from being deployed.
 */
import { isDeepStrictEqual } from 'node:util'
import { ownLoaderOf } from '@mycelium/images'
import { toDo } from '@mycelium/interface/errors'
import type { CommandInput } from '../commands.ts'
import { diskBytesOf } from '../../core/disks/disk-growth.ts'
import type { VmDefinition } from '../definition.ts'
import type { PlatformPlan } from '../placement/fit-hosts.ts'
import type { FoundImage } from '../images/image-manager.ts'
import type { Unmet } from '../manifest-changes.ts'
import type { VmManager } from '../vm-manager.ts'

type NewVm = CommandInput<'vm.create'>

const MEBIBYTE = 2 ** 20
const FIRST_BOOT = toDo('it cannot be changed once the VM exists', 'change it in the guest')
const ONLY_NEW = toDo('it cannot be added once the VM exists', 'create another VM')
const TOO_OLD = toDo('some hosts or gateways run an older release', 'update mycelium there')

/** What the image and the hosts of a VM allow. */
interface Limits {
  readonly cpusMax: number
  readonly hasOwnLoader: boolean
  /** Why it can have no TPM, and why no Secure Boot. */
  readonly lacks: Lacks
  /** The least size of its disk. It is undefined if it has none. */
  readonly diskBytes: number | undefined
  /** True if no node of an older release is in the way. */
  readonly isCurrent: boolean
  /** The VM, if it exists. */
  readonly vm?: VmDefinition
}

type Lacks = Readonly<Record<'tpm' | 'secureBoot', string | undefined>>

interface FitInit {
  /** It is undefined if the image is yet to be built. */
  readonly image: FoundImage | undefined
  /** Plans the hosts of such a VM. */
  readonly place: (input: NewVm) => Promise<PlatformPlan>
}

/** Returns the settings that a new VM cannot have. */
export async function unmetOfNew(
  vms: VmManager,
  input: NewVm,
  { image, place }: FitInit,
): Promise<Unmet[]> {
  const isCurrent = vms.placement.isReadByAll(10)
  const lacks = await lacksOfNew(vms, input, image)
  const extras = { tpm: input.tpm && !lacks.tpm, secureBoot: input.secureBoot && !lacks.secureBoot }
  const hasOwnLoader = image !== undefined && ownLoaderOf(image) !== undefined
  const tuning = isCurrent ? input.tuning : undefined
  // The caller plans again, and reports why that fails.
  const cpusWith = (memoryMebibytes: number) =>
    mostCpus(input.cpus, (cpus) =>
      place({ ...input, ...extras, cpus, memoryMebibytes, tuning }).catch(() => undefined),
    )
  return unmetOf(input, {
    ...{ isCurrent, hasOwnLoader, lacks },
    // A VM that needs too much memory must be refused for that, and not for its CPUs.
    cpusMax: (await cpusWith(input.memoryMebibytes)) ?? (await cpusWith(0)) ?? input.cpus,
    diskBytes: image?.diskBytes ?? (hasOwnLoader || image === undefined ? 0 : undefined),
  })
}

async function lacksOfNew(vms: VmManager, input: NewVm, image: FitInit['image']): Promise<Lacks> {
  const isUefi = image !== undefined && ownLoaderOf(image)?.firmware === 'uefi'
  const noUefi = toDo(`${input.image} does not boot by UEFI`, 'import it with --boot uefi')
  const both = isUefi ? (vms.formats.mayHaveExtras ? undefined : TOO_OLD) : noUefi
  if (both !== undefined || !input.tpm) return { tpm: both, secureBoot: both }
  const hosts = await vms.nodes.findHosts({ name: input.name, apartFrom: [], tpm: true })
  const isUnable = hosts.length > 0 && hosts.every(({ unfit }) => unfit !== undefined)
  const noHost = toDo('no host can run swtpm', 'sudo apt-get install swtpm')
  return { tpm: isUnable ? noHost : undefined, secureBoot: undefined }
}

/** Returns the most CPUs that cost a VM neither a standby nor KVM, if it can be placed. */
async function mostCpus(
  wanted: number,
  placeWith: (cpus: number) => Promise<PlatformPlan | undefined>,
): Promise<number | undefined> {
  if (wanted === 1) return wanted
  const least = await placeWith(1)
  if (least === undefined) return undefined
  const counts = new Set(least.candidates.map(({ cores }) => Math.min(cores || wanted, wanted)))
  for (const cpus of [...counts].sort((one, other) => other - one)) {
    const { hosts = [], platform } = (await placeWith(cpus)) ?? {}
    const isAsFast = platform?.accelerator === least.platform.accelerator
    if (isAsFast && hosts.length >= least.hosts.length) return cpus
  }
  return 1
}

/** Returns the settings that an existing VM cannot get. Its hosts have its disk, so they stay. */
export async function unmetOfExisting(
  { placement, userData }: VmManager,
  input: NewVm,
  vm: VmDefinition,
): Promise<Unmet[]> {
  const known = await placement.hosts(vm)
  const counts = vm.hosts.map((host) => known.find(({ node }) => node === host)?.cores || Infinity)
  return unmetOf(input, {
    vm: vm.userData ? userData.opened(vm) : vm,
    cpusMax: Math.max(vm.cpus, Math.min(...counts)),
    hasOwnLoader: vm.firmware !== undefined,
    lacks: {
      tpm: vm.tpm ? undefined : ONLY_NEW,
      secureBoot: vm.firmwareImage ? undefined : ONLY_NEW,
    },
    diskBytes: diskBytesOf(vm) || undefined,
    isCurrent: vm.version >= 10 || placement.isReadByAll(10),
  })
}

function unmetOf(input: NewVm, limits: Limits): Unmet[] {
  const { cpus, image } = input
  const { cpusMax, hasOwnLoader, isCurrent, vm } = limits
  const ourKernel = !hasOwnLoader && toDo(`${image} boots our kernel`, 'import it with --boot')
  const whyNotSeeded = (field: 'cloudInit' | 'sshKeys') =>
    ourKernel || (vm && !isDeepStrictEqual(vm[field], input[field]) && FIRST_BOOT)
  const reasons = [
    ['cloudInit', 'the user data', whyNotSeeded('cloudInit')],
    ['sshKeys', 'sshKeys', whyNotSeeded('sshKeys')],
    ['diskMebibytes', 'diskSize', whyNotSized(input, limits)],
    ['diskBus', 'diskBus', input.diskBus === 'sata' && ourKernel],
    ['networkModel', 'networkModel', input.networkModel === 'e1000' && ourKernel],
    ['tpm', 'the TPM', limits.lacks.tpm],
    ['secureBoot', 'Secure Boot', limits.lacks.secureBoot],
    ['tuning', 'isolation, selectionCriteria, connections and performance', !isCurrent && TOO_OLD],
  ] as const
  const why = `cpuCores: the VM gets ${cpusMax} and not ${cpus}, because its hosts have no more`
  return [
    ...(cpus > cpusMax ? [{ setting: 'cpus', instead: cpusMax, why }] : []),
    ...reasons.flatMap(([setting, field, reason]) =>
      input[setting] && reason ? { setting, why: `${field}: ignored, because ${reason}` } : [],
    ),
  ]
}

function whyNotSized(
  { image, survive, diskMebibytes = 0 }: NewVm,
  { diskBytes, isCurrent, hasOwnLoader }: Limits,
): string | undefined {
  if (diskBytes === undefined) return toDo(`${image} has no disk`, 'import it with --disk')
  const least = Math.ceil(diskBytes / MEBIBYTE)
  if (diskMebibytes < least) return `the disk has ${least} MiB, and can only grow`
  return isCurrent || hasOwnLoader || survive === 'disk' ? undefined : TOO_OLD
}
