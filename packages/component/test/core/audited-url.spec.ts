import { expect, it } from 'vitest'
import { auditedUrl } from '../../src/core/audited-url.ts'

it.each([
  ['https://token@example.org:8443/shop.git', 'https://example.org:8443/shop.git'],
  ['davs://ann:se@cret@nas/votes?key=secret', 'davs://nas/votes'],
  ['git@example.org:ann/shop.git', 'example.org:ann/shop.git'],
  ['s3://[2001:db8::1]:9000/votes#secret', 's3://[2001:db8::1]:9000/votes'],
  ['file:///mnt/votes', 'file:///mnt/votes'],
  ['3f9a0c', '3f9a0c'],
])('records %s', (url, shown) => {
  expect(auditedUrl(url)).toBe(shown)
})

it.each([
  'davs://ann:secret',
  'davs://ann:se/cret@nas',
  'davs://ann:1/secret@nas',
  'davs://ann:1#secret@nas',
  'https://nas/?login=ann@secret',
])('leaves out %s', (url) => {
  expect(auditedUrl(url)).toBe('(not a plain URL)')
})
