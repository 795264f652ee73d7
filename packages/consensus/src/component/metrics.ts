import type { Metric } from '@mycelium/component'
import type { LogStatus } from './commands.ts'

/** Returns the metrics of the log. All are 0 without one. */
export function metricsOf(status: LogStatus | undefined, barred: number): readonly Metric[] {
  const gauge = (name: string, help: string, value = 0): Metric => ({
    name: `mycelium_decisions_${name}`,
    type: 'gauge',
    help,
    values: [{ value }],
  })
  return [
    gauge('height', 'Height of the decision log.', status?.height),
    gauge('members', 'Voting members of the decision log.', status?.members.length),
    gauge('members_reached', 'Members that are connected and can vote.', status?.reached),
    gauge('members_barred', 'Members that are barred from work.', barred),
    gauge('quorum', 'Members needed for a decision.', status?.quorum),
    gauge('waiting', 'Proposals that this member has not voted on.', status?.waiting),
  ]
}
