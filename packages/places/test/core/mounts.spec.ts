import { expect, it } from 'vitest'
import { serverOf } from '../../src/core/mounts.ts'

const mountinfo = String.raw`30 22 0:40 / /mnt/nas rw shared:2 - autofs systemd-1 rw,fd=5
31 30 0:41 / /mnt/nas rw shared:3 - nfs4 nas:/x rw,clientaddr=10.0.0.2,addr=10.0.0.9
22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
32 31 8:2 / /mnt/nas/usb rw - fuseblk /dev/sdb1 rw
33 22 0:42 / /mnt/a\040-\040b rw - cifs //nas/x rw,addr=fe80::9%2,soft
34 22 0:43 / /mnt/pool rw - fuse.mergerfs 1:2 rw
35 22 0:44 / /mnt/far rw - fuse.sshfs me@far: rw
`

it.each([
  ['/', { kind: 'local' }],
  ['/mnt/nas2', { kind: 'local' }],
  ['/mnt/nas', { kind: 'host', host: '10.0.0.9' }],
  ['/mnt/nas/usb/garden', { kind: 'local' }],
  ['/mnt/a - b/garden', { kind: 'host', host: 'fe80::9' }],
  ['/mnt/pool/garden', { kind: 'local' }],
  ['/mnt/far/garden', { kind: 'unknown' }],
])('identifies the server that provides %s', (path, server) => {
  expect(serverOf({ path, mountinfo })).toEqual(server)
})
