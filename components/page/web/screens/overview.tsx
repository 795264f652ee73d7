/** The first screen, below the verdict: services, machines, what to do, and what happened. */
import type { VNode } from 'preact'
import { ActionButton } from '../actions/action.tsx'
import { ADD_MACHINE } from '../actions/network.tsx'
import { type Overview, useNetwork } from '../client/network.ts'
import { useServices } from '../client/services.ts'
import { isLoading, useCommand } from '../client/use-command.ts'
import { Events } from '../parts/events.tsx'
import { FailureCost } from '../parts/failure-cost.tsx'
import { Findings } from '../parts/findings.tsx'
import { Card, Heading, Loaded, Loading, type Row, Table } from '../parts/layout.tsx'
import { ServiceTable } from '../parts/service-table.tsx'
import { Badge, Meter } from '../parts/values.tsx'

export function OverviewScreen(): VNode {
  const { overview, may, namespacesWith } = useNetwork()
  const deploy = namespacesWith('admin').length > 0 && (
    <a class="button primary" href="#/deploy">
      Deploy
    </a>
  )
  const yesterday = new Date().setHours(-24, 0, 0, 0)
  return (
    <>
      {!may('read') && (
        <Heading title="Your services">
          Machines and the history need a role on the network.
        </Heading>
      )}
      <Card title="Services" actions={deploy}>
        <Loaded query={useServices()}>
          {(services) => <ServiceTable services={services} empty="Nothing is deployed yet." />}
        </Loaded>
      </Card>
      {overview.data && (
        <>
          <Card title="Machines" actions={may('admin') && <ActionButton action={ADD_MACHINE} />}>
            <Machines {...overview.data} />
          </Card>
          <div class="columns">
            <Card title="What to do">
              <Findings {...overview.data} />
            </Card>
            <Card title="What happened since yesterday" actions={<a href="#/history">All</a>}>
              <Events since={yesterday} limit={6} />
            </Card>
          </div>
        </>
      )}
    </>
  )
}

function Machines({ machines }: Overview): VNode {
  const query = useCommand('load.show', {})
  const loads = query.error ? [] : (query.data?.machines ?? [])
  const rows = machines.map((machine): Row => {
    const { node, name, state } = machine
    const load = state !== 'unreachable' && loads.find((one) => one.node === node)
    return [
      node,
      <a href={`#/machine/${node}`}>{name}</a>,
      <Badge state={state} />,
      <FailureCost {...machine} />,
      isLoading(query) ? <Loading /> : load && <Meter used={load.now.cpuPercent} />,
      load && <Meter used={load.now.memoryBytes} total={load.memoryTotalBytes} />,
      load && <Meter used={load.now.diskBytes} total={load.diskTotalBytes} />,
    ]
  })
  return <Table head={['Name', 'State', 'May it fail?', 'CPU', 'Memory', 'Disk']} rows={rows} />
}
