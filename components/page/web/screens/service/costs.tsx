import type { VNode } from 'preact'
import type { Result } from '../../client/commands.ts'
import { useCommand } from '../../client/use-command.ts'
import { ratesOf, scaleOf } from '../../core/rates.ts'
import { bytesText, durationText } from '../../core/text.ts'
import { Card, Facts, Loaded } from '../../parts/layout.tsx'
import { useModule } from '../../parts/lazy.ts'

type Report = Result<'vm.costs'>
type Cost = NonNullable<Report['cost']>['day']

const rateText = (bytes: number): string => `${bytesText(bytes)}/s`

const GRAPHS = [
  { label: 'Traffic to standbys', of: (cost: Cost) => cost.sentBytes, format: rateText },
  { label: 'Disk writes', of: (cost: Cost) => cost.writtenBytes, format: rateText },
  {
    label: 'Use of one CPU',
    of: (cost: Cost) => cost.cpuMs / 10,
    format: (percent: number) => `${Number(percent.toFixed(percent < 10 ? 1 : 0))}%`,
  },
] as const

/** What a guest has sent, written and computed on the machines that ran it. */
export function Costs({ name }: { readonly name: string }): VNode {
  return (
    <Card title="Cost in the last day">
      <Loaded query={useCommand('vm.costs', { name }, 30_000)}>
        {(report) =>
          report.cost ? (
            <Measured report={report} day={report.cost.day} />
          ) : (
            <p class="muted">Its machines have measured nothing yet.</p>
          )
        }
      </Loaded>
    </Card>
  )
}

function Measured({ report, day }: { readonly report: Report; readonly day: Cost }): VNode {
  const { ms, sentBytes, writtenBytes, cpuMs } = day
  const totals = {
    'Measured for': durationText(ms),
    'Sent to standbys': sentBytes !== undefined && bytesText(sentBytes),
    'Written to disk': writtenBytes !== undefined && bytesText(writtenBytes),
    'CPU time': durationText(cpuMs),
  }
  return (
    <>
      <Facts of={totals} />
      <Loaded query={useModule(() => import('../../parts/graph.tsx'))}>
        {({ Graph }) => (
          <div class="columns">
            {GRAPHS.filter(({ of }) => of(day) !== undefined).map(({ label, of, format }) => {
              const points = ratesOf(report, of)
              return <Graph key={label} {...{ label, points, format }} max={scaleOf(points)} />
            })}
          </div>
        )}
      </Loaded>
    </>
  )
}
