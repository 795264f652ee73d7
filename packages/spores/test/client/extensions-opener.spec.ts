import { expect, it } from 'vitest'
import type { GroupClient } from '../../src/client/primary-client.ts'
import { SporesWireError } from '../../src/errors.ts'
import { ScriptedMembers } from './scripted-members.ts'

/** Increments a key, while the leader responds to the first two requests for the extensions so. */
async function increment(response: Error | undefined): Promise<unknown> {
  await using members = new ScriptedMembers()
  members.script = (request, by) =>
    request.type === 'extensions' && members.requests('extensions').length <= 2
      ? response
      : members.answer(request, by)
  const operation = { type: 'increment', key: 'n', by: 1, atMs: 0 } as const
  return await members.drive((members.client as GroupClient).execute(operation, 100, {}))
}

it('takes a leader that cannot read the request for an older one', async () => {
  const refusal = { code: 'ERR_SPORES_MIXED_VERSIONS' }
  await expect(increment(new SporesWireError('unknown request'))).rejects.toMatchObject(refusal)
})

it('does not take a slow leader for an older one', async () => {
  await expect(increment(undefined)).resolves.toBeDefined()
})
