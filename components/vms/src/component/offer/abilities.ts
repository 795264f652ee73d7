/** Encodes and decodes the capabilities that nodes advertise as VM hosts and gateways. */
import type { ArmTraits, HostAbilities } from '@mycelium/endophyte'
import type { ServiceDetails } from '@mycelium/spores'
import * as z from 'zod'
import { DETAIL_CHARS_MAX } from '../../constants.ts'
import { hardwareName, machineArchitecture } from '../../schemas/hardware.ts'

/**
 * The definition versions that this release reads. Nodes that advertise none read only version 1.
 */
const DEFINITIONS = ['1', '2', '3', '4', '5', '6', '7', '8', '9', '10', '11', '12', '13']

export const READS_DEFINITIONS: ServiceDetails = { definitions: DEFINITIONS }

/** Returns the details on what this node reads, and whether it may return to its former release. */
export function readerDetails(program: { readonly isInTry: boolean } | undefined): ServiceDetails {
  return { ...READS_DEFINITIONS, ...(program?.isInTry && { triesRelease: [] }) }
}

/** Returns true if a node advertises that it reads definitions of this version. */
export function readsVersion(details: ServiceDetails | undefined, version: number): boolean {
  return details?.['definitions']?.includes(`${version}`) === true
}

/** Returns why a host cannot run a VM with a TPM, if it advertises a reason. */
export function tpmLackIn(details: ServiceDetails | undefined): { unfit: string } | undefined {
  const [reason] = details?.['noTpm'] ?? []
  return reason === undefined ? undefined : { unfit: `it cannot give the VM a TPM: ${reason}` }
}

const names = z.array(hardwareName)
const numeral = z
  .string()
  .regex(/^\d{1,9}$/)
  .transform(Number)

const hosting = z.object({
  architecture: z.tuple([machineArchitecture]),
  machineTypes: names,
  /** The CPU vendor under KVM. It is absent if the host emulates. */
  kvmMaker: z.tuple([hardwareName]).exactOptional(),
  kvmFeatures: names.default([]),
  /** This field and the next two encode the {@link ArmTraits}. */
  kvmGics: z.array(z.enum(['2', '3']).transform((text) => (text === '2' ? 2 : 3))).exactOptional(),
  kvmCores: names.default([]),
  kvmRegisters: z.tuple([numeral, z.string()]).exactOptional(),
  /** Why the host has no KVM, and the remedy. */
  emulation: z.tuple([z.string(), z.string()]).exactOptional(),
  offloads: z.tuple([z.stringbool()]).exactOptional(),
  tier: z.tuple([z.string()]).exactOptional(),
  hashMsPerGibibyte: z.tuple([numeral]).exactOptional(),
})

/** Encodes a host's capabilities for its service offer. */
export function detailsOf(abilities: HostAbilities): ServiceDetails {
  const { architecture, machineTypes, kvm, emulation, tracking, hasOffloads } = abilities
  const hashMs = tracking?.hashMsPerGibibyte
  return {
    ...READS_DEFINITIONS,
    growsDisks: [],
    givesOwnCpu: [],
    takesMaxDelay: [],
    reportsLoad: [],
    keepsColdCeilings: [],
    architecture: [architecture],
    machineTypes,
    ...(kvm && { kvmMaker: [kvm.maker], kvmFeatures: kvm.features }),
    ...(kvm?.arm && armDetailsOf(kvm.arm)),
    ...(hasOffloads !== undefined && { offloads: [`${hasOffloads}`] }),
    ...(tracking && { tier: [tracking.tier] }),
    ...(hashMs !== undefined && { hashMsPerGibibyte: [`${Math.ceil(hashMs)}`] }),
    ...(emulation && {
      emulation: [emulation.reason, emulation.fix].map((text) => text.slice(0, DETAIL_CHARS_MAX)),
    }),
  }
}

function armDetailsOf({ gicVersions, coreKinds, registers }: ArmTraits): ServiceDetails {
  return {
    kvmGics: gicVersions.map(String),
    kvmCores: coreKinds,
    ...(registers && { kvmRegisters: [`${registers.count}`, registers.digest] }),
  }
}

/**
 * Decodes a host's capabilities. Returns undefined for a node that advertises none, as in the first
 * release.
 */
export function abilitiesIn(details: ServiceDetails | undefined): HostAbilities | undefined {
  const { data } = hosting.safeParse(details)
  // New VMs get at least version 2.
  if (data === undefined || !readsVersion(details, 2)) return undefined
  const { architecture, machineTypes, kvmMaker, kvmFeatures: features, emulation } = data
  const { kvmGics: gicVersions, kvmCores: coreKinds, kvmRegisters } = data
  const registers = kvmRegisters && { count: kvmRegisters[0], digest: kvmRegisters[1] }
  const arm = gicVersions && { gicVersions, coreKinds, ...(registers && { registers }) }
  const hashCost = data.hashMsPerGibibyte && { hashMsPerGibibyte: data.hashMsPerGibibyte[0] }
  return {
    architecture: architecture[0],
    machineTypes,
    ...(kvmMaker && { kvm: { maker: kvmMaker[0], features, ...(arm && { arm }) } }),
    ...(emulation && { emulation: { reason: emulation[0], fix: emulation[1] } }),
    ...(data.offloads && { hasOffloads: data.offloads[0] }),
    ...(data.tier && { tracking: { tier: data.tier[0], ...hashCost } }),
  }
}
