/** Runs many commands over one SSH connection, without a process for each. */
import { once } from 'node:events'
import { promisify } from 'node:util'
import { askCommand } from '@mycelium/component'
import ssh2 from 'ssh2'

interface SshCalls extends Disposable {
  /** Runs a command, and returns the code of its error. */
  readonly codeOfCall: (name: string, input: object) => Promise<string | undefined>
}

/** Switches SSH on at a node's socket, and logs a person in with a new key. */
export async function loginBySsh(socket: string, person: string): Promise<SshCalls> {
  const key = ssh2.utils.generateKeyPairSync('ecdsa', { bits: 256 })
  const { machines } = (await askCommand(socket, 'ssh.on', {})) as { machines: [string] }
  await askCommand(socket, 'ssh.add', { person, publicKey: key.public })
  const { hostname: host, port } = new URL(`ssh://${machines[0]}`)
  const client = new ssh2.Client().on('error', () => {})
  client.connect({ host, port: Number(port), username: 'api', privateKey: key.private })
  await once(client.setNoDelay(true), 'ready')
  const exec = promisify(client.exec.bind(client))
  return {
    codeOfCall: async (name, input) => {
      const channel = await exec(`call ${name} ${JSON.stringify(input)}`)
      let output = ''
      channel.on('data', (bytes: Buffer) => (output += bytes.toString()))
      await once(channel, 'close')
      const outcome = JSON.parse(output.trim().split('\n').at(-1)!) as { error?: { code: string } }
      return outcome.error?.code
    },
    [Symbol.dispose]: () => void client.end(),
  }
}
