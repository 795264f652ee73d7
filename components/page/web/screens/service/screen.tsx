/** The screen of a project, a VM or a volume, with its actions and its tabs. */
import type { VNode } from 'preact'
import { type Action, ActionButton } from '../../actions/action.tsx'
import { drill, move, operate, protect, remove } from '../../actions/services.tsx'
import { type Network, useNetwork } from '../../client/network.ts'
import { pathOf, type Service, useServices } from '../../client/services.ts'
import { sentence } from '../../core/text.ts'
import { Heading, Loaded, Loading, Tabs } from '../../parts/layout.tsx'
import { Badge } from '../../parts/values.tsx'
import { Backups } from './backups.tsx'
import { Console } from './console.tsx'
import { ComposeFile, DeployLog } from './deployed.tsx'
import { GuestScreen } from './guest-screen.tsx'
import { Logs } from './logs.tsx'
import { Summary } from './summary.tsx'

const TABS = new Map([
  ['logs', Logs],
  ['console', Console],
  ['file', ComposeFile],
  ['deploy-log', DeployLog],
  ['screen', GuestScreen],
  ['backups', Backups],
])

export function ServiceScreen(route: {
  readonly kind: string
  readonly name: string
  readonly tab: string
}): VNode {
  const network = useNetwork()
  const services = useServices()
  const service = services.data?.find(
    ({ kind, name }) => kind === route.kind && name === route.name,
  )
  if (!service)
    return <Loaded query={services}>{() => <Heading title="There is no such service" />}</Loaded>
  const { name, kind, state, message, isLoading, namespace = '' } = service
  const mayOperate = network.may('operate', namespace)
  const isOwnProject = kind === 'project' && network.may('admin', namespace)
  const hasScreen = service.vm?.firmware !== undefined && network.may('admin', namespace)
  const [path, Tab] = [pathOf(service), TABS.get(route.tab) ?? Summary]
  return (
    <>
      <Heading
        title={
          <>
            {name} <Badge state={state} />
          </>
        }
        actions={actionsOn(service, network).map((action) => (
          <ActionButton key={action.label} action={action} />
        ))}
      >
        {sentence(message)}
      </Heading>
      <Tabs
        label={name}
        links={[
          [path, 'Summary'],
          mayOperate && kind === 'project' && [`${path}/logs`, 'Logs'],
          mayOperate && [`${path}/console`, 'Console'],
          isOwnProject && [`${path}/file`, 'Compose file'],
          isOwnProject && [`${path}/deploy-log`, 'Deploy log'],
          hasScreen && [`${path}/screen`, 'Screen'],
          kind !== 'process' && [`${path}/backups`, 'Backups'],
        ]}
      />
      {isLoading && <Loading />}
      {/* The summary can show what the overview knows while a busy guest is being asked. */}
      {(!isLoading || Tab === Summary) && (
        <Loaded query={services}>{() => <Tab {...service} />}</Loaded>
      )}
    </>
  )
}

function actionsOn(service: Service, { may, overview }: Network): Action[] {
  const { name, state, vm, project, namespace = '' } = service
  const group = project ? 'project' : 'vm'
  const actions: Action[] = []
  if (service.isLoading) return actions
  if (vm?.backups === 0) {
    if (may('admin', namespace)) actions.push(protect(vm))
  } else if (vm?.state === 'running') {
    if (may('operate')) actions.push(move(vm, overview.data?.machines ?? []))
    if (project ? may('admin', namespace) : may('operate')) actions.push(drill(service, vm))
  }
  if (may('operate', namespace)) {
    const isStopped = state === 'stopped'
    if (project && !isStopped)
      actions.push(operate('project.restart', name), operate('project.update', name))
    if (isStopped || project?.services.some((one) => one.isStopped))
      actions.push(operate(`${group}.start`, name))
    if (!isStopped) actions.push(operate(`${group}.stop`, name))
  }
  if (project && may('admin', namespace)) actions.push(remove(name))
  return actions
}
