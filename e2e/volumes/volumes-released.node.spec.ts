/** Checks that volumes written in the first released format still open. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { Place } from '../../packages/node/test/commands-kit.ts'
import { Machine, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'

const ARCHIVE = join(import.meta.dirname, '../../released/volumes-1/data.tar.gz')

it(
  'opens volumes written in the first version of the format',
  { timeout: TEST_MS_MAX },
  async () => {
    await using place = new Place()
    execFileSync('tar', ['-xzf', ARCHIVE, '--no-same-owner', '-C', place.folder])
    const ann = new Machine(place, 'ann')
    await ann.start()
    expect((await ann.ask('volume.list', {})).volumes).toMatchObject([
      { name: 'plain', state: 'healthy', sizeBytes: 2 ** 23, isEncrypted: false },
      { name: 'secret', state: 'healthy', sizeBytes: 2 ** 23, isEncrypted: true },
    ])
    for (const name of ['plain', 'secret']) {
      await ann.use(name, 'read -P 1 0 4k', 'read -P 0 4k 4M', 'read -P 2 5M 8k', 'write 1M 4k')
      expect(await ann.ask('volume.scrub', { name })).toEqual({ repairedBytes: 0, lostBytes: 0 })
    }
  },
)
