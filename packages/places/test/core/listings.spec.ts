import { expect, it } from 'vitest'
import { readBucketPage, readWebDavListing } from '../../src/core/listings.ts'

it('a page of a bucket names its successor', () => {
  const keys = '<KeyCount>1</KeyCount><Contents><Key>a&amp;b/one</Key></Contents>'
  const more = '<IsTruncated>true</IsTruncated>'
  const token = '<NextContinuationToken>x&amp;y</NextContinuationToken>'
  expect(readBucketPage(keys + more + token)).toEqual({ names: ['one'], next: 'x&y' })
  // A listing that may be incomplete must not pass for the whole.
  expect(readBucketPage(keys + more)).toBeUndefined()
  expect(readBucketPage('<html>Please log in</html>')).toBeUndefined()
})

it.each(['D:', 'd:', ''])('a WebDAV listing with the prefix "%s" has no directories', (prefix) => {
  const response = (href: string, type = ''): string =>
    `<§response><§href>${href}</§href><§resourcetype>${type}</§resourcetype></§response>`
  const xml = response('/a/keys', '<§collection/>') + response('https://nas/a/keys/one')
  expect(readWebDavListing(xml.replaceAll('§', prefix))).toEqual(['one'])
})
