/** Tests that a running node and its peer report the deletion of the node's files. */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { must, mycelium, Place, untilNamed } from './commands-kit.ts'

const PATIENCE = { timeout: 60_000, interval: 100 }

it.each([
  ['identity', 'the data directory has lost its files', 'revoke that node'],
  ['raft', 'the log of the shared state was deleted', 'kv backup'],
])(
  'a node whose directory %s is deleted is not ready, and its peer reports it',
  async (name, cause, fix) => {
    await using place = new Place()
    const at = (node: string): string[] => ['--data-dir', place.path(node)]
    await must('init', '--name', 'garden', ...at('first'))
    const first = await place.start('first', { vms: false })
    const token = await must('token', 'create', '--type', 'hypha', ...at('first'))
    await must('join', '--token-file', place.put('token', token), ...at('second'))
    const second = await place.start('second', { vms: false })
    await vi.waitUntil(() => first.status.isReady && second.status.isReady, PATIENCE)
    await untilNamed(first, second)
    await must('kv', 'put', 'key', 'value', ...at('second'))
    const folder = join(place.path('first'), name)
    // The log prepares its next segment in the background, and fails if its folder goes meanwhile.
    const files = (): string[] =>
      readdirSync(place.path('first'), { recursive: true, encoding: 'utf8' })
    await vi.waitUntil(() => files().some((file) => /log-0+2$/.test(file)), PATIENCE)
    rmSync(folder, { recursive: true, maxRetries: 10 })
    await vi.waitUntil(
      () => second.status.warnings?.some(({ node }) => node !== undefined),
      PATIENCE,
    )
    expect(first.status).toMatchObject({ isReady: false, message: expect.stringContaining(cause) })
    const { stdout } = await mycelium('status', ...at('second'))
    expect(stdout).toMatch(
      new RegExp(`^warning  ${first.status.name}: ${cause}.*\\n +-> .*${fix}`, 'm'),
    )
    // The state is still in memory, and can be saved.
    await must('kv', 'backup', place.path('backup'), ...at('first'))
  },
)
