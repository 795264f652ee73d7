import type { StandbyFigures } from '../../core/standby-record.ts'
import type { DrillNode } from '../drill-node.ts'
import type { Waits } from '../paced-requests.ts'

/** A service on the three machines, and its client, which writes at a fixed rate. */
export interface Workload extends AsyncDisposable {
  /** Waits until any machine may fail. Returns the machine on which the service depends most. */
  waitProtected(): Promise<DrillNode>
  /** Waits for an answer, and returns the waits since the last call. Rejects if none comes. */
  takeWaits(): Promise<Waits>
  /** Returns what the samples of the guest's standbys have shown since the last call. */
  takeStandby?(): StandbyFigures
  /** Ends the writing. Rejects unless all acknowledged writes are there. */
  verify(): Promise<void>
}
