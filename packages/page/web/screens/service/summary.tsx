import type { VNode } from 'preact'
import { ActionButton } from '../../actions/action.tsx'
import { showPasswords } from '../../actions/services.tsx'
import { nameOf } from '../../client/http.ts'
import { useNetwork } from '../../client/network.ts'
import type { Project, Service } from '../../client/services.ts'
import { useCommand } from '../../client/use-command.ts'
import { bytesText, sentence } from '../../core/text.ts'
import { Events } from '../../parts/events.tsx'
import { Card, Facts, Loaded, type Row, Table } from '../../parts/layout.tsx'
import { Badge, MachineLink, Meter, Urls } from '../../parts/values.tsx'

export function Summary({ kind, name, node, urls, vm, project, namespace = '' }: Service): VNode {
  const { may } = useNetwork()
  const { data, error } = useCommand(
    'project.list',
    project !== undefined && { name, withUsage: true },
    30_000,
  )
  const [measured] = error ? [] : (data?.projects ?? [])
  const { memory, disk, volumesDisk = disk } = measured?.usage ?? {}
  const facts = {
    Machine: node ? <MachineLink node={node} /> : kind !== 'process' && 'None',
    'Standbys in sync': vm && (vm.protectedBy.map(nameOf).join(', ') || 'None'),
    Addresses: urls.length > 0 && <Urls urls={urls} />,
    Namespace: namespace,
    CPUs: vm?.cpus && `${vm.cpus}${vm.accelerator === 'tcg' ? ', emulated' : ''}`,
    Memory: memory ? (
      <Meter used={memory.usedBytes} total={memory.totalBytes} />
    ) : (
      vm && bytesText(vm.memoryMebibytes * 2 ** 20)
    ),
    Disk: volumesDisk && <Meter used={volumesDisk.usedBytes} total={volumesDisk.totalBytes} />,
  }
  return (
    <>
      {(project?.notes ?? vm?.warnings)?.map((note) => (
        <p class="note warn">{sentence(note)}</p>
      ))}
      <Card
        title="Details"
        actions={
          project && may('admin', namespace) && <ActionButton action={showPasswords(name)} />
        }
      >
        <Facts of={facts} />
      </Card>
      {project && <Containers {...project} />}
      {kind === 'volume' && <Replicas name={name} />}
      {may('read') && (
        <Card title="What happened">
          <Events subject={name} limit={20} />
        </Card>
      )}
    </>
  )
}

function Containers({ services }: Project): VNode {
  const rows = services.map(({ name, containerId = name, condition, image, restarts }): Row => [
    containerId,
    name,
    <Badge state={condition} />,
    image && <code>{image}</code>,
    restarts ? `${restarts.totalCount} (${restarts.reason})` : 'None',
  ])
  return (
    <Card title="Containers">
      <Table
        head={['Service', 'State', 'Image', 'Restarts']}
        rows={rows}
        empty="None is known now."
      />
    </Card>
  )
}

function Replicas({ name }: { readonly name: string }): VNode {
  return (
    <Card title="Replicas">
      <Loaded query={useCommand('volume.show', { name })}>
        {({ engine, copies, sizeBytes }) =>
          engine === 'ceph' ? (
            <p>Ceph keeps the replicas of this volume.</p>
          ) : (
            <Table
              head={['Machine', 'State', 'Size']}
              rows={copies.map(({ node, state, isReached, isMissing }): Row => [
                node,
                <MachineLink node={node} />,
                <Badge state={isMissing ? 'lost' : isReached ? state : 'unreachable'} />,
                bytesText(sizeBytes),
              ])}
            />
          )
        }
      </Loaded>
    </Card>
  )
}
