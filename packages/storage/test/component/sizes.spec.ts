import { expect, test } from 'vitest'
import { parseSize, renderSize } from '../../src/component/sizes.ts'

test.each([
  ['10G', '10 GiB'],
  ['1.5 TiB', '1.5 TiB'],
  ['512mi', '512 MiB'],
  ['10GB', '9.31 GiB'],
  ['1k', '4 KiB'],
  ['4T', '4 TiB'],
])('%s is %s', (text, shown) => {
  expect(renderSize(parseSize(text))).toBe(shown)
})

test.each(['', '10', '0G', '-1G', '1,5G', '4.001T', '1e3M'])('rejects the size %j', (text) => {
  expect(() => parseSize(text)).toThrow('like 500M')
})
