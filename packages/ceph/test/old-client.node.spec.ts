import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { CephClient } from '../src/client.ts'

const version = spawnSync('rados', ['--version'], { encoding: 'utf8' }).stdout ?? ''
const noOldClient = /version 1[678]\./.test(version)
  ? ''
  : ' (not tried: no rados of Ceph 16 to 18)'

test.skipIf(noOldClient)(
  `a key that is too new for the client is named${noOldClient}`,
  async () => {
    const header = [2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 32, 0]
    const key = Buffer.concat([Buffer.from(header), randomBytes(32)]).toString('base64')
    await using folder = await mkdtempDisposable(join(tmpdir(), 'ceph-client-'))
    const cluster = { monitors: ['127.0.0.1:1'], pool: 'rbd', user: 'me', key }
    const client = new CephClient(folder.path, cluster)
    await client.configure()
    await expect(client.run('rados', ['ls'], new AbortController().signal)).rejects.toThrow(
      /has the type aes256k.*To do: install the client of Ceph 19\.2\.6/,
    )
  },
)
