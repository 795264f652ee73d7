import type { VNode } from 'preact'
import { ActionButton } from '../../actions/action.tsx'
import { showPasswords } from '../../actions/services.tsx'
import { nameOf } from '../../client/http.ts'
import { useNetwork } from '../../client/network.ts'
import type { Project, Service } from '../../client/services.ts'
import { useCommand } from '../../client/use-command.ts'
import { bytesText, reservedText, sentence } from '../../core/text.ts'
import { Events } from '../../parts/events.tsx'
import { Card, Facts, Loaded, type Row, Table } from '../../parts/layout.tsx'
import { Badge, MachineLink, Urls } from '../../parts/values.tsx'
import { Costs } from './costs.tsx'
import { Usage } from './usage.tsx'

export function Summary({ kind, name, node, urls, vm, project, namespace = '' }: Service): VNode {
  const { may } = useNetwork()
  const isMeasured = project !== undefined && project.state !== 'stopped'
  const { data, error } = useCommand(
    'project.list',
    isMeasured && { name, withUsage: true },
    30_000,
  )
  const [measured] = data?.projects ?? []
  // The guest of a project is measured with the project.
  const isAsked = vm !== undefined && project === undefined && may('operate', namespace)
  const shown = useCommand('vm.show', isAsked && { name, withUsage: true }, 30_000)
  const { hosts = [], ceilingMebibytes: ceiling } = (measured ?? shown.data)?.vm?.hostMemory ?? {}
  const facts = {
    Machine: node ? <MachineLink node={node} /> : kind !== 'process' && 'None',
    'Standbys in sync': vm && (vm.protectedBy.map(nameOf).join(', ') || 'None'),
    'Delay of responses': vm?.delay?.message.replace(/^w/, 'W'),
    Addresses: urls.length > 0 && <Urls urls={urls} />,
    'Update windows': (measured ?? project)?.updates?.windows.join('; '),
    Namespace: namespace,
    CPUs: vm?.cpus && `${vm.cpus}${vm.accelerator === 'tcg' ? ', emulated' : ''}`,
    Memory: vm && !isMeasured && bytesText(vm.memoryMebibytes * 2 ** 20),
    'Memory ceiling': ceiling && `${bytesText(ceiling * 2 ** 20)}, while its machines have room`,
    ...Object.fromEntries(hosts.map((one) => [`Memory on ${nameOf(one.node)}`, reservedText(one)])),
  }
  return (
    <>
      {((measured ?? project)?.notes ?? vm?.warnings)?.map((note) => (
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
      {isMeasured && <Usage measured={{ ...(measured && { data: measured }), error }} />}
      {project && <Containers {...project} measured={measured} />}
      {vm && <Costs name={name} />}
      {kind === 'volume' && <Replicas name={name} />}
      {may('read') && (
        <Card title="What happened">
          <Events subject={name} limit={20} />
        </Card>
      )}
    </>
  )
}

function Containers({ services, measured }: Project & { measured: Project | undefined }): VNode {
  const memoryOf = (id: string): string | undefined => {
    const { memoryBytes } = measured?.services.find((one) => one.containerId === id) ?? {}
    return memoryBytes === undefined ? undefined : bytesText(memoryBytes)
  }
  const rows = services.map(({ name, containerId = name, condition, image, restarts }): Row => [
    containerId,
    name,
    <Badge state={condition} />,
    image && <code>{image}</code>,
    memoryOf(containerId),
    restarts ? `${restarts.totalCount} (${restarts.reason})` : 'None',
  ])
  return (
    <Card title="Containers">
      <Table
        head={['Service', 'State', 'Image', 'Memory', 'Restarts']}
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
