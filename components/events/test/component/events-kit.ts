/** The components on a test network, with a stand-in for one service that runs on it. */
import {
  type Component,
  defineComponent,
  defineFindings,
  type NodeContext,
} from '@mycelium/component'
import type { ServiceReport } from '@mycelium/component/core'
import { createTestNetwork, type TestNode, type TestNodeType } from '@mycelium/component/testing'
import { advise } from '@mycelium/interface/errors'
import { managementComponents } from '@mycelium/management/component'
import { createVirtualClock } from '@mycelium/simulator'
import { VirtualTime } from '@mycelium/test-support/virtual-time'
import { onTestFinished } from 'vitest'
import { eventsComponents } from '../../src/component/index.ts'

export const DELAY_MS = 20_000

interface Service {
  state: ServiceReport['state']
  /** The node without which it stops, if any. */
  needs?: string
  /** Why it cannot be checked, if it cannot. */
  failure?: string
  canBeUpdated?: boolean
}

const FINDINGS = defineFindings({
  'update-available': {
    ...{ scope: 'network', severity: 'advice', subject: 'project' },
    ...{ message: 'the project {project} can be updated', fix: 'update it' },
  },
})

function createService(service: Service): Component {
  const stops = { severity: 'stopped', message: 'photos stops' } as const
  const without = (gone: ReadonlySet<string>) => (gone.has(service.needs ?? '') ? [stops] : [])
  return defineComponent({
    name: 'service',
    starts: 'always',
    load: async () => () => ({
      handlers: {},
      survey: async () => {
        if (service.failure) throw new Error(service.failure)
        const said =
          service.state === 'running'
            ? { message: 'it runs' }
            : advise('it has crashed', 'start it')
        return [{ kind: 'project', name: 'photos', state: service.state, ...said, details: '' }]
      },
      findings: () =>
        service.canBeUpdated ? [FINDINGS['update-available']({ project: 'photos' })] : [],
      placer: { forecast: async () => ({ without }) },
    }),
  })
}

/** Makes the full nodes voters, which watch the other machines. */
function asVoter({ membership }: NodeContext): Partial<NodeContext> {
  const isVoter = (): boolean => membership.status().network?.isAuthority === true
  return { mesh: { isVoter } as NonNullable<NodeContext['mesh']> }
}

/** @param replaced - what the components that start from then on get in their context */
export async function openEvents(
  nodes: readonly TestNodeType[] = ['full', 'full', 'full'],
  replaced: object = {},
) {
  const clock = createVirtualClock({ startUnixMs: Date.now() })
  const time = new VirtualTime(clock)
  const service: Service = { state: 'running' }
  const placement = managementComponents.filter(({ name }) => name === 'placement')
  const components = [createService(service), ...placement, ...eventsComponents]
  const settings = { alertDelaySeconds: DELAY_MS / 1_000 }
  const extendContext = (context: NodeContext) => ({ ...asVoter(context), ...replaced })
  const network = await createTestNetwork({ clock }, { components, nodes, settings, extendContext })
  onTestFinished(() => time.during(Promise.resolve(network[Symbol.asyncDispose]())))
  const [one, two, three] = network.nodes as [TestNode, TestNode, TestNode]
  const run = (node: TestNode, line: string) => time.during(node.run(...line.split(' ')))
  return { clock, time, network, one, two, three, service, run }
}
