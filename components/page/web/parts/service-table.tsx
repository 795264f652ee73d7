import { withoutRemedy } from '@mycelium/interface/errors'
import type { ComponentChildren, VNode } from 'preact'
import { useNetwork } from '../client/network.ts'
import { pathOf, type Service } from '../client/services.ts'
import { useCommand } from '../client/use-command.ts'
import { takeoverText } from '../core/takeovers.ts'
import { sentence } from '../core/text.ts'
import { Loading, type Row, Table } from './layout.tsx'
import { Badge, MachineLink, Urls } from './values.tsx'

export function ServiceTable(props: {
  readonly services: readonly Service[]
  readonly empty: ComponentChildren
}): VNode {
  const hasHistory = useNetwork().may('read') && props.services.length > 0
  const { data } = useCommand(
    'events.list',
    hasHistory && { type: 'vm.takeover', limit: 200 },
    30_000,
  )
  const rows = props.services.map((service): Row => {
    const { kind, name, state, node, urls, vm, isLoading } = service
    const isAtRisk = state === 'running' && vm !== undefined && !vm.isProtected
    return [
      pathOf(service),
      <>
        <a href={pathOf(service)}>{name}</a> <small>{kind}</small>
      </>,
      <Badge state={state} />,
      node && <MachineLink node={node} />,
      <div>
        <div class={isAtRisk ? 'warn toned' : ''}>{sentence(withoutRemedy(service))}</div>
        <small>{!isAtRisk && vm && data && takeoverText(vm, data.events)}</small>
      </div>,
      isLoading ? <Loading /> : urls.length > 0 && <Urls urls={urls.slice(0, 2)} />,
    ]
  })
  return (
    <Table
      head={['Name', 'State', 'Machine', 'Protection', 'Address']}
      rows={rows}
      empty={props.empty}
    />
  )
}
