import { expect, it } from 'vitest'
import { TEXT_LENGTH_MAX } from '../src/constants.ts'
import { openPlace, parsePlaceUrl } from '../src/index.ts'

it.each([
  ['/mnt/my nas#1/', 'file:///mnt/my%20nas%231', { folder: '/mnt/my nas#1' }],
  ['s3://b/(+)?endpoint=http://s3.test', 's3://b/%28%2B%29?endpoint=http://s3.test', {}],
  ['file:///', 'file:///', { folder: '/' }],
  ['DAVS://Nas.test:443/a/', 'davs://nas.test/a', { kind: 'webdav', base: 'https://nas.test/a/' }],
  ['http://[::1]:81', 'http://[::1]:81', { kind: 'http', base: 'http://[::1]:81/' }],
  [
    's3://b/p/?region=eu&endpoint=https%3A%2F%2Fs3.test/',
    's3://b/p?endpoint=https://s3.test&region=eu',
    { base: 'https://s3.test/b/p/', region: 'eu' },
  ],
])('%s is parsed as %s', (text, url, rest) => {
  expect(parsePlaceUrl(text)).toMatchObject({ url, ...rest })
  expect(parsePlaceUrl(url)).toEqual(parsePlaceUrl(text))
})

it.each([
  'SECRET',
  'davs://me:SECRET@nas.test',
  'davs://SECRET@nas.test',
  'davs:///SECRET',
  'https://nas.test/?token=SECRET',
  'https://nas.test/#SECRET',
  's3://key:SECRET/more@b?endpoint=https://s3.test',
  's3://b?endpoint=https://me:SECRET@s3.test',
  's3://b?endpoint=https://s3.test&key=SECRET',
  's3://b?endpoint=https://s3.test&region=SECRET/',
  's3://s3.test:9000/SECRET',
  's3://b/SECRET',
  'file://nas/SECRET',
  'file:///SECRET%00',
  'file:///SECRET%',
  '/SECRET'.padEnd(TEXT_LENGTH_MAX, 'x'),
])('an invalid witness URL is rejected without being echoed (%#)', (text) => {
  expect(() => parsePlaceUrl(text)).toThrow(/^url must (?!.*SECRET)/i)
})

it.each([
  ['/mnt', 'me', 'SECRET'],
  ['davs://nas.test', 'me', 'SECRET\n'],
  ['davs://nas.test', '', 'SECRET'],
  ['davs://nas.test', 'me:SECRET', 'x'],
  ['davs://nas.test', 'me', 'SECRET'.padEnd(TEXT_LENGTH_MAX + 1)],
  ['s3://b?endpoint=https://s3.test', 'SECRET€', 'x'],
])('invalid credentials are rejected without being echoed (%#)', (url, user, password) => {
  expect(() => openPlace(url, { login: { user, password } })).toThrow(/^login must (?!.*SECRET)/)
})

it.each([0, Number.NaN, Infinity])('rejects a timeout of %d ms', (timeoutMs) => {
  expect(() => openPlace('/mnt', { timeoutMs })).toThrow('timeoutMs must')
})
