import { createSystemRandom } from '@mycelium/interface/system'
import { Admission } from '../admission.ts'
import { createCrypto } from '../crypto.ts'
import { JoinError, MemberAlreadyError } from '../errors.ts'
import { nodeOf } from '../membership.ts'
import type { CreateTokenInit, Membership } from '../membership-types.ts'

/**
 * Makes `joiner` a member of the network of `issuer`, without a connection. Other members hear of
 * it only through `learnFacts`. Rejects as `createToken` and `join` do.
 */
export async function admitDirectly(
  issuer: Membership,
  joiner: Membership,
  init: Pick<CreateTokenInit, 'nodeType' | 'roles'> = {},
): Promise<void> {
  if (joiner.state) throw new MemberAlreadyError(joiner.state.network)
  const { parts } = nodeOf(issuer)
  const tools = { random: createSystemRandom(), crypto: createCrypto() }
  const admission = new Admission({ ...parts, ...tools, certificateOf: () => undefined })
  const welcome = await parts.serial.run(async () => {
    const { id } = await admission.createToken(init, [])
    return await admission.admit(Buffer.from(id, 'hex'), joiner.publicKey, [])
  })
  if (typeof welcome === 'string') throw new JoinError(welcome, welcome)
  const { certificate, network } = welcome
  if (network === undefined) throw new TypeError('the welcome of a new member lacks the network')
  await nodeOf(joiner).parts.records.begin({ ...network, certificate })
}
