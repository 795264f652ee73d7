import type { ComplianceCase } from '../base.ts'
import { endCases } from './bulk-channel-cases-end.ts'
import { faultCases } from './bulk-channel-cases-faults.ts'
import { flowCases } from './bulk-channel-cases-flow.ts'
import type { BulkChannelSetup } from './bulk-channel-setup.ts'

/** The compliance suite for {@link BulkChannel}. Every implementation runs it. */
export const bulkChannelCases: readonly ComplianceCase<BulkChannelSetup>[] = [
  ...flowCases,
  ...endCases,
  ...faultCases,
]
