import { expect, it } from 'vitest'
import {
  defaultNameOf,
  findRef,
  haveSameServer,
  parseRepositoryUrl,
  REF,
  type RepositoryAddress,
} from '../../../src/core/git/address.ts'

it.each([
  ['https://Example.org/ann/shop.git', 'https git example.org 443 /ann/shop.git'],
  ['https://ann@nas:3000/shop', 'https ann nas 3000 /shop'],
  ['ssh://gitea@10.0.0.2:2222/ann/shop.git', 'ssh gitea 10.0.0.2 2222 /ann/shop.git'],
  ['ssh://nas/~/shop', 'ssh git nas 22 ~/shop'],
  ['git@example.org:ann/shop.git', 'ssh git example.org 22 ann/shop.git'],
])('parses %s', (url, parts) => {
  expect(Object.values(parseRepositoryUrl(url)).join(' ')).toBe(parts)
})

it.each([
  'http://example.org/shop',
  'git://example.org/shop',
  'file:///srv/shop',
  '/srv/shop',
  'ext::sh',
  'example.org:shop',
  'git@-option:shop',
  'git@example.org:-option',
  'https://example.org:65536/shop',
  'https://example.org/shop?a=b',
  'https://example.org/shop\n',
  "git@example.org:it's",
])('refuses %j', (url) => {
  expect(parseRepositoryUrl(url)).toMatch(/^the URL must be/)
})

it('refuses a token in place of the user', () => {
  for (const token of ['ghp_made_up', 'glpat-made-up', '0'.repeat(40)])
    expect(parseRepositoryUrl(`https://${token}@example.org/shop`)).toMatch(/^the URL has a token/)
})

it('refuses a password without quoting it', () => {
  expect(parseRepositoryUrl('https://ann:hunter2@example.org/shop')).toBe(
    'the URL has a password. To do: give that by --git-token-file',
  )
})

it('takes no option, pattern or refspec for a ref', () => {
  const refs = ['main', 'release/1.2', '--all', 'v*', '+main', 'a:b', 'a b']
  expect(refs.filter((ref) => REF.test(ref))).toEqual(['main', 'release/1.2'])
})

it('compares servers by host and port', () => {
  expect(haveSameServer(['git@nas:a', 'ssh://ann@NAS/b'])).toBe(true)
  expect(haveSameServer(['git@nas:a', 'ssh://nas:2222/a'])).toBe(false)
})

it.each([
  [undefined, 'my-shop'],
  ['compose.prod.yaml', 'my-shop'],
  ['./apps/blog/', 'blog'],
  ['apps/blog/compose.yml', 'blog'],
])('names the project at %s', (path, name) => {
  const address = parseRepositoryUrl('git@nas:ann/My_Shop.git') as RepositoryAddress
  expect(defaultNameOf(address, path)).toBe(name)
})

it('finds exactly the ref, and the commit of an annotated tag', () => {
  const names = ['refs/heads/old/main', 'refs/heads/main', 'refs/tags/v1', 'refs/tags/v1^{}']
  const listing = names.map((name, at) => `${String(at).repeat(40)}\t${name}\n`).join('')
  expect(findRef(listing, 'main')).toEqual({ name: names[1], commit: '1'.repeat(40) })
  expect(findRef(listing, 'v1')).toEqual({ name: names[2], commit: '3'.repeat(40) })
  expect(findRef(listing, 'old')).toBeUndefined()
})
