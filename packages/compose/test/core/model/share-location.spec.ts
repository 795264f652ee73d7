import { expect, it } from 'vitest'
import { formatShareUrl, parseShareUrl } from '../../../src/core/model/share-location.ts'

it.each([
  ['nfs://192.0.2.5/export/media/', 'nfs://192.0.2.5/export/media'],
  ['nfs://NAS:2050/', 'nfs://nas:2050/'],
  ['cifs://nas:445/my films', 'smb://nas/my%20films'],
  ['smb://nas/100%/a%20b', 'smb://nas/100%25/a%2520b'],
])('%s is %s', (text, url) => {
  const location = parseShareUrl(text)
  expect(typeof location === 'string' ? location : formatShareUrl(location)).toBe(url)
  expect(parseShareUrl(url)).toEqual(location)
})

it.each([
  ['nas:/media', 'must be like'],
  ['smb://ann:secret@nas/media', 'must not contain credentials'],
  ['smb://nas/', 'must name a share'],
  ['nfs://nas:65536/media', 'the port'],
  ['nfs://nas/a/%2e%2e', 'the path'],
  ['smb://nas/a,uid=0', 'the path'],
  ['nfs://nas/a%0Ab', 'the path'],
])('%s is refused', (text, message) => {
  expect(parseShareUrl(text)).toContain(message)
  expect(parseShareUrl(text)).not.toContain('secret')
})
