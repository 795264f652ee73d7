import type { ComplianceCase } from '../base.ts'
import { dataCases } from './key-value-state-cases-data.ts'
import { faultCases } from './key-value-state-cases-faults.ts'
import { historyCases } from './key-value-state-cases-history.ts'
import { leaseCases } from './key-value-state-cases-leases.ts'
import { limitCases } from './key-value-state-cases-limits.ts'
import { transactionCases } from './key-value-state-cases-transactions.ts'
import { watchCases } from './key-value-state-cases-watch.ts'
import { watchEndCases } from './key-value-state-cases-watch-ends.ts'
import type { KeyValueStateSetup } from './key-value-state-setup.ts'

/**
 * The compliance suite for {@link KeyValueState}. Every implementation runs it. It omits
 * `ERR_KV_DENIED`, because the contract does not define permissions.
 */
export const keyValueStateCases: readonly ComplianceCase<KeyValueStateSetup>[] = [
  ...dataCases,
  ...transactionCases,
  ...historyCases,
  ...watchCases,
  ...watchEndCases,
  ...leaseCases,
  ...limitCases,
  ...faultCases,
]
