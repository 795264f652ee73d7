import { expect, it } from 'vitest'
import { accessFix } from '../../../src/component/witness-records/access-fix.ts'

it.each([
  ['file:///srv/my%20nas', 'EROFS', true, /install --systemd --writable '\/srv\/my nas'$/],
  ['file:///srv/nas', 'EROFS', false, /^mount it for writing$/],
  ['file:///home/pi/nas', 'ENOENT', true, /--writable \/home\/pi\/nas$/],
  ['file:///home/pi/nas', 'ENOENT', false, /create the directory$/],
  ['file:///mnt/nas', 'ENOENT', true, /create the directory$/],
  ['file:///mnt/nas', 'EACCES', true, /root_squash.*chown -R nobody/],
  ['file:///mnt/nas', 'EPERM', false, /^let the user with id 1000 write/],
  ['davs://nas/garden', 'ENOENT', true, /^none$/],
])('the fix for %s with %s (under a unit: %s) is %s', (url, code, isUnit, fix) => {
  expect(accessFix({ url, code, isUnit, uid: isUnit ? 0 : 1_000 }) ?? 'none').toMatch(fix)
})
