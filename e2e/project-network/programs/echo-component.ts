/** A component that serves at the network's address. It names both ends, and then echoes. */
import type { Socket } from 'node:net'
import type { NodeContext } from '@mycelium/component'
import type { NetworkAddressContext } from '@mycelium/lan'
import * as z from 'zod'

function createEcho({ networkAddress, membership }: NodeContext & NetworkAddressContext): object {
  const accept = (socket: Socket, client: string): void => {
    socket.write(`${membership.node} ${socket.localPort} ${client}\n`)
    socket.pipe(socket)
  }
  const serve = (): AsyncDisposable => networkAddress.serve({ ports: [80, 443], accept })
  let served = serve()
  let added: AsyncDisposable | undefined
  const run = async ({ action }: { readonly action: string }): Promise<object> => {
    if (action === 'serve') served = serve()
    if (action === 'stop') await served[Symbol.asyncDispose]()
    if (action === 'release') await networkAddress.release([80, 443], {})
    if (action === 'add') added = networkAddress.serve({ ports: [22], accept })
    if (action === 'remove') {
      await networkAddress.release([22], {})
      await added?.[Symbol.asyncDispose]()
    }
    return networkAddress.current()
  }
  return { handlers: { 'echo.run': run } }
}

export const component: object = {
  name: 'echo',
  needs: ['network-address'],
  starts: 'always',
  commands: {
    'echo.run': {
      summary: "Acts on the network's address, and describes it.",
      authority: 'operate',
      where: 'daemon',
      input: z.object({ action: z.string() }),
      output: z.object({}),
    },
  },
  load: async () => createEcho,
}
