import type { ComplianceCase } from '../base.ts'
import { grantCases } from './fencing-leases-cases-grant.ts'
import { lossCases } from './fencing-leases-cases-loss.ts'
import type { FencingLeasesSetup } from './fencing-leases-setup.ts'

/** The compliance suite for {@link FencingLeases}. Every implementation runs it. */
export const fencingLeasesCases: readonly ComplianceCase<FencingLeasesSetup>[] = [
  ...grantCases,
  ...lossCases,
]
