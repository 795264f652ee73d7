import type { VNode } from 'preact'
import { ActionButton, Steps } from '../actions/action.tsx'
import { drain, resume } from '../actions/network.tsx'
import type { Result } from '../client/commands.ts'
import { useNetwork } from '../client/network.ts'
import { useServices } from '../client/services.ts'
import { useCommand } from '../client/use-command.ts'
import { bytesText, durationText, reservedText } from '../core/text.ts'
import { Events } from '../parts/events.tsx'
import { FailureCost } from '../parts/failure-cost.tsx'
import { Card, Facts, Heading, Loaded } from '../parts/layout.tsx'
import { useModule } from '../parts/lazy.ts'
import { ServiceTable } from '../parts/service-table.tsx'
import { Badge } from '../parts/values.tsx'

type Load = Result<'load.show'>['machines'][number]

export function MachineScreen({ node }: { readonly node: string }): VNode {
  const { overview, may } = useNetwork()
  const machine = overview.data?.machines.find((one) => one.node === node)
  const loads = useCommand('load.show', machine !== undefined && { node }, 30_000)
  const member = useCommand('nodes', {}, 30_000).data?.members.find((one) => one.node === node)
  const services = useServices()
  const capacity = useCommand('placement.capacity', { withUsage: true }, 30_000)
  const usage = capacity.data?.usage?.find((one) => one.node === node)
  if (!machine)
    return <Loaded query={overview}>{() => <Heading title="There is no such machine" />}</Loaded>
  const { name, state } = machine
  const [load] = loads.data?.machines ?? []
  const action = state === 'maintenance' ? resume(node) : drain(node)
  const facts = {
    'May it fail?': <FailureCost {...machine} countMax={Infinity} />,
    Type: member && (member.isAuthority ? 'Full node' : 'Light node'),
    Hardware: load && `${load.cores} cores, ${bytesText(load.memoryTotalBytes)} of memory`,
    'Memory of guests': usage && reservedText(usage),
    'Running for': load && durationText(1_000 * load.uptimeSeconds),
    Version: load?.version,
    Labels: member?.labels?.join(', '),
    Addresses: [...new Set(member?.addresses.map((one) => one.split('/')[2]))]
      .filter((host) => host !== '127.0.0.1' && host !== '::1')
      .join(', '),
    Id: <code>{node}</code>,
  }
  return (
    <>
      <Heading
        title={
          <>
            {name} <Badge state={state} />
          </>
        }
        actions={may('admin') && <ActionButton action={action} />}
      />
      {state === 'maintenance' && <Drain node={node} />}
      <Card title="Details">
        <Facts of={facts} />
      </Card>
      <Card title="Services that run here">
        <Loaded query={services}>
          {(all) => (
            <ServiceTable
              services={all.filter((one) => one.node === node)}
              empty="There are none."
            />
          )}
        </Loaded>
      </Card>
      <Card title="The last day">
        <Loaded query={loads}>
          {() =>
            load ? <Graphs {...load} /> : <p class="muted">{name} does not report its load.</p>
          }
        </Loaded>
      </Card>
      <Card title="What happened">
        <Events subject={node} limit={20} />
      </Card>
    </>
  )
}

const PHASES = {
  draining: 'Do not switch it off yet. Its work is still moving.',
  drained: 'You may switch it off now.',
  resuming: 'It is returning to service.',
}

function Drain({ node }: { readonly node: string }): VNode {
  const query = useCommand('machines.show', {}, 2_000)
  return (
    <Card title="Maintenance">
      <Loaded query={query.error ? { error: query.error } : query}>
        {({ drains }) =>
          drains
            .filter((one) => one.node === node)
            .map(({ phase, waits }) => (
              <div role="status">
                <b>{PHASES[phase]}</b>
                <Steps of={waits.map((step) => `It waits for ${step}.`)} />
              </div>
            ))
        }
      </Loaded>
    </Card>
  )
}

function Graphs({ day, now, memoryTotalBytes, diskTotalBytes }: Load): VNode {
  // A clock that was set leaves samples with times outside the day.
  const samples = [...day.filter(({ at }) => at < now.at && at > now.at - 86_400_000), now].sort(
    (one, other) => one.at - other.at,
  )
  const of = (field: keyof Load['now']): [number, number][] =>
    samples.map((one) => [one.at, one[field]])
  return (
    <Loaded query={useModule(() => import('../parts/graph.tsx'))}>
      {({ Graph }) => (
        <div class="columns">
          <Graph label="CPU" points={of('cpuPercent')} max={100} format={(value) => `${value}%`} />
          <Graph
            label="Memory"
            points={of('memoryBytes')}
            max={memoryTotalBytes}
            format={bytesText}
          />
          <Graph
            label="Data disk"
            points={of('diskBytes')}
            max={diskTotalBytes}
            format={bytesText}
          />
          <Graph
            label="Network"
            points={of('networkBytesPerSecond')}
            format={(value) => `${bytesText(value)}/s`}
          />
        </div>
      )}
    </Loaded>
  )
}
