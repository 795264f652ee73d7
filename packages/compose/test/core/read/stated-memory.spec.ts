import { expect, it } from 'vitest'
import type { ComposeService } from '../../../src/core/model/project-source.ts'
import { heapMebibytesOf, tmpfsMebibytesOf } from '../../../src/core/read/stated-memory.ts'

it.each<[ComposeService, number]>([
  [{ environment: { JAVA_OPTS: '-Xms512m -Xmx2G', OTHER: null } }, 2_048],
  [{ environment: { NODE_OPTIONS: '--max-old-space-size=3000' } }, 3_000],
  [{ environment: { GOMEMLIMIT: '1GiB' } }, 1_024],
  [{ environment: { MEMORY: '4G' } }, 4_096],
  [{ environment: { MAX_HEAP_SIZE: '768M' } }, 768],
  [{ command: ['postgres', '-c', 'shared_buffers=2GB', '-c', 'max_wal_size=8GB'] }, 2_048],
  [{ command: ['postgres', '-c', 'shared_buffers=16384'] }, 128],
  [{ command: ['--innodb-buffer-pool-size=1073741824'] }, 1_024],
  [{ command: ['redis-server', '--maxmemory', '512mb'] }, 512],
  [{ entrypoint: ['mongod', '--wiredTigerCacheSizeGB', '1.5'] }, 1_536],
  [{ environment: { PHP_MEMORY_LIMIT: '2G', SANDBOX_MEMORY: '2G', MEMORY: '2147483648' } }, 0],
])('the heap or buffer of %j is %i MiB', (service, mebibytes) => {
  expect(heapMebibytesOf(service)).toBe(mebibytes)
})

it('adds up shm_size and the tmpfs mounts that have a size', () => {
  const volumes = [{ type: 'tmpfs', target: '/a', tmpfs: { size: `${2 ** 30}` } }]
  const tmpfs = ['/b:rw,size=64m', '/c', '/d:size=50%']
  expect(tmpfsMebibytesOf({ shm_size: `${2 ** 31}`, volumes, tmpfs })).toBe(3_136)
})
