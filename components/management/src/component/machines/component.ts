import { type Component, defineComponent, HALT_SERVICE, PROGRAM_SERVICE } from '@mycelium/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import * as z from 'zod'
import { addMachines } from './cli.ts'
import { MACHINE_COMMANDS } from './commands.ts'
import { MACHINES_SERVICE } from './service.ts'

interface Fields {
  readonly managers?: string
  readonly maintenance?: readonly string[]
}

/** The component that takes machines out of service and back, one at a time. */
export const machinesComponent: Component = defineComponent({
  name: MACHINES_SERVICE,
  needs: [PRIMARY_SERVICE, HALT_SERVICE, PROGRAM_SERVICE],
  // A full node may ask at any time what this machine's departure would lose.
  starts: 'always',
  commands: MACHINE_COMMANDS,
  cli: addMachines,
  status: {
    fields: { managers: z.string().optional(), maintenance: z.array(z.string()).optional() },
    lines: ({ managers, maintenance = [] }: Fields) => [
      ...(managers === undefined ? [] : [['managers', managers] as const]),
      ...maintenance.map((text) => ['upkeep', text] as const),
    ],
  },
  words: {
    history: {
      'a drain has advanced': ({ node = '', state }) => ({
        type: 'machine.maintenance',
        subject: node,
        message: `${node} is ${state}.`,
      }),
      'the network shuts down': () => ({
        type: 'network.shutdown',
        subject: 'network',
        message: 'All guests and daemons are shut down by command.',
      }),
    },
    sentences: {
      'the network shuts down': () => 'the whole network shuts down',
      'a shutdown was not clean': ({ problem }) => `the shutdown was not clean: ${problem}`,
      'a drain has advanced': ({ node, state }) => `${node} is ${state}`,
      'the system shuts down': () => 'the system shuts down, so this node drains first',
    },
  },
  loadPeers: async () => [
    (await import('./peer-rpc.ts')).MACHINES,
    (await import('./network-shutdown/peer-rpc.ts')).SHUTDOWN,
  ],
  load: async () => (await import('./running.ts')).createMachines,
})
