import { expect, it } from 'vitest'
import type { ComposeMount } from '../../../src/core/model/project-source.ts'
import { lostVolumeWarnings, volumeChanges } from '../../../src/core/apply/volume-changes.ts'

const ANONYMOUS = 'a'.repeat(64)
const LEFT: unknown = expect.stringMatching(/^volume a{12} of db:\/data: left behind/)

/** Returns the changes for a `db` that has an anonymous volume at /data now. */
function changesOf(service: string, volumes: ComposeMount[], isOfImage: boolean): string[] {
  const share = { driver_opts: { type: 'nfs', device: ':/media' } }
  const model = { services: { [service]: { volumes } }, volumes: { data: {}, share } }
  const mounted = [{ name: ANONYMOUS, service: 'db', path: '/data', isOfImage }]
  return volumeChanges({ name: 'shop', model }, { names: [ANONYMOUS], mounted })
}

it('names an anonymous volume that the new container does not inherit', () => {
  const mount = { type: 'volume', target: '/data' }
  expect(changesOf('db', [], true)).toEqual([])
  expect(changesOf('db', [mount], false)).toEqual([])
  expect(changesOf('db', [], false)).toEqual([LEFT])
  expect(changesOf('pg', [mount], true)).toEqual(['volume pg:/data: starts empty', LEFT])
  expect(changesOf('db', [{ ...mount, source: 'data' }], true)).toEqual([
    'volume shop_data: starts empty',
    LEFT,
  ])
})

it('does not call a share empty', () => {
  expect(changesOf('db', [{ type: 'volume', source: 'share', target: '/m' }], true)).toEqual([])
})

it('says that volumes are lost only of a service that writes to one', () => {
  const mounting = (type: 'bind' | 'volume', source: string) => ({
    volumes: [{ type, source, target: '/data' }],
  })
  const services = {
    db: mounting('volume', 'data'),
    bound: mounting('bind', '/srv/project/data'),
    shown: mounting('volume', 'folder'),
  }
  const volumes = { data: {}, folder: { driver_opts: { o: 'bind', device: '/srv/project/a' } } }
  expect(lostVolumeWarnings({ services, volumes })).toEqual([
    'the volumes of db are lost when its host fails',
  ])
})
