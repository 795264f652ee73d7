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
    gauge('height', 'Of the log of decisions.', status?.height),
    gauge('members', 'Nodes that decide.', status?.members.length),
    gauge('members_reached', 'Of them, those that are connected and can vote.', status?.reached),
    gauge('members_barred', 'Of them, those that get no work.', barred),
    gauge('quorum', 'Members that a decision takes.', status?.quorum),
    gauge('waiting', 'Proposals to which this member has said nothing.', status?.waiting),
  ]
}
