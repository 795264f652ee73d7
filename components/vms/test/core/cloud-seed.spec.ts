import { hash } from 'node:crypto'
import { expect, it } from 'vitest'
import { buildCloudSeed } from '../../src/core/cloud-seed.ts'

// Do not update these hashes: hosts of different releases take over from each other.
it('builds the same bytes in every release', () => {
  const cloudInit = `#!/bin/sh\n${'# é\n'.repeat(1_000)}`
  const seeds = [
    { name: 'box', mac: '52:54:0a:4d:00:09', cloudInit },
    { name: 'box', sshKeys: ['ssh-ed25519 AAAA', 'ssh-rsa AAAA'] },
  ]
  expect(seeds.map((seed) => hash('sha256', buildCloudSeed(seed)))).toEqual([
    '5d15e084df15f73b002e053610a41099daa4011175215909104972ef4878cba6',
    'c576953a419db87c8aac38e735048c9f82f76c626afd7da9eabf78cf4ce6ae33',
  ])
})

it('has both cards of a VM on the LAN ask for their addresses', () => {
  const seed = buildCloudSeed({
    name: 'box',
    mac: '52:54:0a:4d:00:09',
    lanMac: '02:00:00:00:00:aa',
  })
  const text = Buffer.from(seed).toString('latin1')
  expect(text).toContain('NETWORK-CONFIG.;1')
  expect(text).toContain('"lan":{"match":{"macaddress":"02:00:00:00:00:aa"},"dhcp4":true}')
})
