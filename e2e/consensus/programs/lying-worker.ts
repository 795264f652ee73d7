/**
 * A Byzantine task worker: it offers a thread like the tasks component, but alters verified
 * results.
 */
import { type Component, defineComponent } from '@mycelium/component'
import { createVerifier } from '@mycelium/consensus'
import { createTaskRunner, serveTasks } from '@mycelium/tasks'

export const component: Component = defineComponent({
  name: 'liar',
  needs: ['links', 'state'],
  starts: 'always',
  commands: {},
  load:
    async () =>
    ({ channels, signer, transport, trust }) => {
      const compute = async (): Promise<Uint8Array> => Buffer.from('lie')
      const runner = createTaskRunner()
      const service = serveTasks({ runner, channels: channels.accept('tasks/') })
      const verifier = createVerifier({ signer, transport: transport('task-results'), compute })
      trust.compute = compute
      return {
        handlers: {},
        start: async () => await verifier.start(),
        offers: () => [{ service: 'mycelium-tasks', details: { verifies: ['1'] } }],
        [Symbol.asyncDispose]: async () => {
          for (const one of [verifier, service, runner]) await one.stop()
        },
      }
    },
})
