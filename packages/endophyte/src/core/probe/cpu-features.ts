/**
 * The x86-64 features that guests get, by QEMU's names. All of them can migrate. A QEMU that does
 * not know a name does not report it, so its host does not offer it.
 */

/**
 * Linux turns XSAVE and AVX off below CPUID level 13. QEMU raises the level for this feature, but
 * not for `xsave` or `avx`. Of the CPUs with AVX, only AMD's Bulldozer and Piledriver lack it.
 */
export const ENABLES_AVX = 'xsaveopt'

/** AVX, for databases, and the rest of x86-64-v3. QEMU emulates them all since version 7.2. */
export const INSTRUCTIONS: readonly string[] = [
  ...['xsave', 'avx', 'f16c', 'fma', 'movbe', 'abm', 'bmi1', 'bmi2', 'avx2'],
  ...['aes', 'pclmulqdq', ENABLES_AVX],
]

/** Without PCID, a kernel that isolates its page tables flushes the TLB in each system call. */
const FOR_KERNELS = ['pcid', 'invpcid', 'smep', 'smap', 'erms', 'rdrand', 'rdtscp']

const INTEL_CONTROLS = ['spec-ctrl', 'stibp', 'ssbd', 'md-clear', 'arch-capabilities']

/**
 * Bits of the register IA32_ARCH_CAPABILITIES, which let a guest skip mitigations or use cheaper
 * ones. Left out are those about TSX and nested guests, which guests do not get, and `rsba`, which
 * reports a weakness and so must not depend on all hosts having it.
 */
const ARCH_CAPABILITIES = [
  ...['rdctl-no', 'ibrs-all', 'ssb-no', 'mds-no', 'pschange-mc-no', 'sbdr-ssdp-no', 'fbsdp-no'],
  ...['psdp-no', 'fb-clear', 'bhi-no', 'pbrsb-no', 'gds-no', 'rfds-no', 'rfds-clear'],
]

/** Left out is CPUID leaf 0x80000021, with `auto-ibrs`: QEMU does not raise the level for it. */
const AMD_CONTROLS = [
  ...['ibpb', 'ibrs', 'amd-stibp', 'stibp-always-on'],
  ...['amd-ssbd', 'virt-ssbd', 'amd-no-ssb', 'amd-psfd'],
]

/** The vendors whose CPUs have AMD's speculation controls. */
const LIKE_AMD = ['AuthenticAMD', 'HygonGenuine']

/** Maps a feature to its prerequisite, without which QEMU refuses it or guests cannot use it. */
const PREREQUISITES: Readonly<Record<string, string>> = {
  [ENABLES_AVX]: 'xsave',
  invpcid: 'pcid',
  stibp: 'spec-ctrl',
  ssbd: 'spec-ctrl',
  'stibp-always-on': 'amd-stibp',
  ...Object.fromEntries(ARCH_CAPABILITIES.map((name) => [name, 'arch-capabilities'])),
}

/**
 * The features that a host offers to guests. Each comes with its prerequisite, so the features that
 * several hosts have in common do too.
 *
 * KVM also imitates the other maker's speculation controls. They are not offered: they add nothing,
 * and a guest that had them could not start where a later KVM or QEMU has dropped them.
 *
 * @param has - whether the host's KVM has a feature
 */
export function offeredFeatures(maker: string, has: (name: string) => boolean): string[] {
  const controls = LIKE_AMD.includes(maker)
    ? AMD_CONTROLS
    : [...INTEL_CONTROLS, ...ARCH_CAPABILITIES]
  return [...INSTRUCTIONS, ...FOR_KERNELS, ...controls].filter(
    (name) => has(name) && has(PREREQUISITES[name] ?? name),
  )
}
