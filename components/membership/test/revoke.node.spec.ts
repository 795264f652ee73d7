/** `revoke` in a script, whose list of losses must never hold up the revocation. */
import { createSigner, nodeIdOf } from '@mycelium/identity'
import { expect, it } from 'vitest'
import { createFounder } from './machine.ts'

const BOB = nodeIdOf(createSigner(new Uint8Array(32).fill(7)).publicKey)
const REVOKED = `${BOB} is no longer a member`

async function startWithBob(losses: () => unknown, state = 'connected') {
  const founder = await createFounder()
  founder.answers['nodes'] = () => ({ members: [{ node: BOB, name: 'bob', state }] })
  founder.answers['machines.losses'] = losses
  await founder.start()
  return founder
}

it('prints what is lost, and revokes without a question', async () => {
  const founder = await startWithBob(() => ({ losses: [{ message: 'shop has no standby' }] }))
  founder.hooks.lostWith = async () => ['the volume data']
  const { exitCode, stdout, stderr } = await founder.run('revoke bob')
  expect([exitCode, stderr]).toEqual([0, 'warning: without bob, shop has no standby\n'])
  expect(stdout).toContain(`${REVOKED}\nIt may have been the only node with the volume data.`)
  expect(await founder.say('audit show')).toContain(BOB)
})

it('succeeds although the losses cannot be determined', async () => {
  const fail = () => Promise.reject(new Error('there is no majority'))
  const founder = await startWithBob(fail)
  founder.hooks.lostWith = fail
  const { exitCode, stdout } = await founder.run('revoke bob')
  expect(exitCode).toBe(0)
  expect(stdout).toContain(`${REVOKED}\nCould not determine whether data was lost`)
})

it('revokes before the losses are known', async () => {
  const revoked = Promise.withResolvers<void>()
  const losses = { losses: [{ message: 'shop stops' }] }
  const founder = await startWithBob(() => revoked.promise.then(() => losses))
  // The daemon asks for this right after the revocation.
  founder.hooks.secretsKnownTo = async () => (revoked.resolve(), [])
  expect((await founder.run('revoke bob')).stderr).toContain('shop stops')
})

it('ends although the list of losses never comes', async () => {
  const founder = await startWithBob(() => new Promise(() => {}))
  expect(await founder.run('revoke bob')).toMatchObject({ exitCode: 0, stdout: `${REVOKED}\n` })
})

it('names no loss of a node that is away, and warns of what a stolen one could read', async () => {
  const founder = await startWithBob(() => ({ losses: [{ message: 'shop stops' }] }), 'away')
  const { stdout, stderr } = await founder.run('revoke bob --reason compromised')
  expect(stdout).toContain('all kv values')
  expect(stderr).not.toContain('shop stops')
})
