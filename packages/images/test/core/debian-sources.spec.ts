import { expect, it } from 'vitest'
import { serversOfTargets, serversOfTemplate } from '../../src/core/debian-sources.ts'

it("finds Debian's servers among third-party sources", () => {
  const targets = [
    'bookworm main http://maker.example/debian/',
    'bookworm main mirror+file:/etc/apt/mirrors/debian.list/',
    'bookworm-updates main mirror+file:/etc/apt/mirrors/debian.list/',
    'bookworm-security main http://security.example/',
  ]
  expect(serversOfTargets(targets.join('\n'))).toEqual({
    main: 'mirror+file:/etc/apt/mirrors/debian.list',
    security: 'http://security.example',
  })
})

it("ignores Ubuntu's servers, and uses the one in its Debian template", () => {
  const targets = ['updates', 'security'].map((one) => `noble-${one} main http://a.example/ubuntu/`)
  expect(serversOfTargets(targets.join('\n'))).toBeUndefined()
  expect(serversOfTemplate('Suite: {series}\nBaseURI: https://b.example/debian/\n')).toEqual({
    main: 'https://b.example/debian',
    security: 'https://b.example/debian-security',
  })
})
