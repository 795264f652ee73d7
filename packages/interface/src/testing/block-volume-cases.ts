import type { ComplianceCase } from '../base.ts'
import { dataCases } from './block-volume-cases-data.ts'
import { faultCases } from './block-volume-cases-faults.ts'
import type { BlockVolumeSetup } from './block-volume-setup.ts'

/** The compliance suite for {@link BlockVolume}. Every implementation runs it. */
export const blockVolumeCases: readonly ComplianceCase<BlockVolumeSetup>[] = [
  ...dataCases,
  ...faultCases,
]
