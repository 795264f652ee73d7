import { toDo } from '@mycelium/interface/errors'
import type { VNode } from 'preact'
import { ActionButton } from '../../actions/action.tsx'
import { backUp } from '../../actions/network.tsx'
import { rollBack, takeSnapshot } from '../../actions/services.tsx'
import { useNetwork } from '../../client/network.ts'
import type { Service } from '../../client/services.ts'
import { useCommand } from '../../client/use-command.ts'
import { sentence, timeText } from '../../core/text.ts'
import { Card, Facts, Loaded, type Row, Table } from '../../parts/layout.tsx'
import { Time } from '../../parts/values.tsx'

export function Backups(service: Service): VNode {
  const { kind, vm } = service
  if (kind === 'VM' && vm && !vm.diskMebibytes && !vm.volume)
    return <p class="muted">It has no disk, so it has no snapshots or backups.</p>
  return (
    <>
      {useNetwork().may('read') && <NightlyBackups {...service} />}
      {service.namespace && <Snapshots {...service} />}
    </>
  )
}

function NightlyBackups({ kind, name: own }: Service): VNode {
  const { may } = useNetwork()
  const query = useCommand('backup.show', {}, 15_000)
  const name = kind === 'volume' ? `volume.${own}` : own
  return (
    <Card
      title="Nightly backups"
      actions={query.data?.target && may('operate') && <ActionButton action={backUp([name])} />}
    >
      <Loaded query={query}>
        {({ target, items, activity, problems }) => {
          if (!target)
            return (
              <p class="note warn">
                Nothing is backed up. To begin, run "mycelium backup to URL" on a full node.
              </p>
            )
          const { saved, tested, note } = items.find((one) => one.name === name) ?? {}
          const facts = {
            'Last backup': saved ? timeText(saved.time) : 'Never',
            'Last test': tested ? `${timeText(tested.time)}: ${tested.summary}` : 'Never',
            Schedule: target.isPaused ? 'Paused' : `Daily at ${target.at} (${target.timeZone})`,
            Target: <code>{target.url}</code>,
            Note: note,
            Now: activity,
          }
          return (
            <>
              <Facts of={facts} />
              {problems.map(({ message, fix }) => (
                <p class="note warn">{toDo(sentence(message), fix)}</p>
              ))}
            </>
          )
        }}
      </Loaded>
    </Card>
  )
}

function Snapshots({ name, namespace = '' }: Service): VNode {
  const { may } = useNetwork()
  return (
    <Card
      title="Snapshots"
      actions={may('operate', namespace) && <ActionButton action={takeSnapshot(name)} />}
    >
      <Loaded query={useCommand('snapshot.list', { name }, 15_000)}>
        {({ disks }) => (
          <Table
            head={['Name', 'Taken', 'Reason', 'Action']}
            empty="There are none."
            rows={disks
              .flatMap(({ snapshots }) => snapshots.toReversed())
              .map((one): Row => [
                one.id,
                one.name,
                <Time at={one.time} />,
                one.reason,
                may('admin', namespace) && <ActionButton action={rollBack(name, one)} />,
              ])}
          />
        )}
      </Loaded>
    </Card>
  )
}
