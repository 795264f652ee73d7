/** The actions and the output of `mycelium edge`. */
import { clientOf, ConflictError, EXIT_CONFLICT, NotReadyError } from '@mycelium/component'
import {
  acceptLosses,
  type CommandAction,
  hasMember,
  type PlainLines,
  readToken,
} from '@mycelium/component/cli'
import { EDGE_PORTS, removeEdgeRules } from '@mycelium/gateway'
import { messageOf } from '@mycelium/interface/errors'
import { linksTo } from '../lan/link.ts'
import { EDGE_COMMANDS } from './commands.ts'
import { edgeLosses, edgeStatus } from './describe.ts'
import { decodeEdgeToken, removeEdgeIdentity, writeEdgeIdentity } from './identity.ts'
import { edgeLinkIn } from './link.ts'
import { isEdgeRunning } from './standalone.ts'
import { RELAY_PORTS } from './wire.ts'

interface EnableOptions {
  readonly tokenFile?: string
  readonly localAddress?: string
}

const call = clientOf(EDGE_COMMANDS)

export const showLines: PlainLines<(typeof EDGE_COMMANDS)['edge.show']> = ({ edge }, typed) => [
  edge
    ? `The edge is ${edge.address}: ${edgeStatus(edge).message}.`
    : typed('The network has no edge. To add one: mycelium edge add ADDRESS'),
]

/** A running edge would write its file again, and a node has the same ports. */
async function refuseIfRunning(): Promise<void> {
  if (!(await isEdgeRunning())) return
  const fix = 'stop it first, as with systemctl disable --now mycelium'
  throw new NotReadyError('an edge or a node runs on this machine', { fix })
}

/** Prints nothing but the token on standard output, so that it can be redirected. */
export const add: CommandAction = async (_, context, [address = '']) => {
  const result = await call('edge.add', { address }, context)
  context.result('mycelium.edge.add/1', result, () => [result.token])
  context.note(`On ${address}, give this token to: sudo mycelium edge enable --token-file -`)
}

export const remove: CommandAction<{ readonly yes?: boolean }> = async (options, context) => {
  const { edge } = await call('edge.show', {}, context)
  if (!(await acceptLosses(edge ? edgeLosses(edge) : [], options, context))) return EXIT_CONFLICT
  context.result('mycelium.edge.remove/1', await call('edge.remove', {}, context), () => [
    context.typed(
      'The network has no edge, so homes without another relay are separated. ' +
        'On that machine, run: mycelium edge disable',
    ),
  ])
}

export const enable: CommandAction<EnableOptions> = async (options, context) => {
  const { paths } = context
  if (await hasMember(paths.dataFolder))
    throw new ConflictError('this machine is a member of a network, which an edge must not be')
  await refuseIfRunning()
  const source = { what: 'token', flag: '--token-file', file: options.tokenFile }
  const { localAddress } = options
  const identity = {
    ...decodeEdgeToken((await readToken(source, context)).reveal()),
    localAddress,
  }
  if (localAddress !== undefined) edgeLinkIn(linksTo('own'), identity) // It must be there.
  await writeEdgeIdentity(paths, identity)
  const { address } = identity
  context.result('mycelium.edge.enable/1', { address }, () => [
    `This machine is the edge ${address}. Its firewall must admit TCP ports ` +
      `${RELAY_PORTS.fabric} and ${RELAY_PORTS.links}.`,
    `It takes over TCP ports ${EDGE_PORTS.http} and ${EDGE_PORTS.https}, ` +
      `and UDP port ${EDGE_PORTS.vpn}.`,
    context.typed('To start it, now and at each boot: mycelium up --systemd --open-ports'),
  ])
}

export const disable: CommandAction = async (_, context) => {
  await refuseIfRunning()
  await removeEdgeIdentity(context.paths)
  await removeEdgeRules().catch((cause: unknown) => {
    const why = `the key is deleted, but the ports are still taken: ${messageOf(cause)}`
    throw new NotReadyError(why, { cause, fix: 'repeat this as root, or reboot' })
  })
  context.result('mycelium.edge.disable/1', {}, () => ['This machine is no edge.'])
}
