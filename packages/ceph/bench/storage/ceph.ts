/** A Ceph cluster on loopback: one monitor and three file-backed OSDs, with default tuning. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePorts } from '@mycelium/test-support/member-process'
import { startLocalCeph } from '../../src/testing.ts'
import { serverIn, startEngines } from '../../test/ceph-kit.ts'
import { type Contender, type Site, SIZE_BYTES } from './contender.ts'

/**
 * Returns an image as Ceph makes it by default, a volume of our engine, and that volume's image
 * without the engine. The last two have the same encrypted connections.
 */
export async function startCeph({
  folder,
  stack,
}: Site): Promise<Record<'ceph' | 'onCeph' | 'rbd', Contender>> {
  const [port = 0] = await freePorts(1)
  const { cluster, config, pids, run } = stack.use(
    await startLocalCeph({ folder, port, osdCount: 3 }),
  )
  await run('rbd', 'create', '--size', `${SIZE_BYTES}B`, 'bench')
  const [, , version] = (await run('ceph-osd', '--version')).split(' ')
  const {
    engines: [engine],
    root,
  } = stack.use(await startEngines(cluster))
  await engine.create('bench', { sizeBytes: SIZE_BYTES }, [])
  const { uri } = await engine.attach('bench', await engine.acquire('bench', { ttlMs: 60_000 }))
  const image = `mycelium.bench.${(await engine.status('bench')).uid}`
  const secure = join(folder, 'secure.conf')
  await writeFile(secure, `${await readFile(config, 'utf8')}[client]\nms client mode = secure\n`)
  return {
    ceph: { name: `Ceph ${version}`, pids, reach: { rbd: 'bench', config } },
    onCeph: {
      name: 'engine ceph',
      pids: [...pids, await serverIn(join(root, 'one'))],
      reach: { nbd: uri },
    },
    rbd: { name: 'RBD directly', pids, reach: { rbd: image, config: secure } },
  }
}
