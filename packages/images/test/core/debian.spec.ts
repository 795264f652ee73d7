import { expect, test } from 'vitest'
import {
  debianNames,
  distributionOf,
  downloadBytes,
  KERNELS_TRIED_MAX,
  kernelPackages,
  withLibraries,
} from '../../src/core/debian.ts'

test('picks package names by distribution and architecture', () => {
  expect(debianNames('x86_64', 'debian', false)).toEqual({
    architecture: 'amd64',
    libraryFolder: 'x86_64-linux-gnu',
    kernelMetaPackage: 'linux-image-cloud-amd64',
    compiler: 'cc',
    compilerPackage: 'gcc libc6-dev',
  })
  expect(debianNames('x86_64', 'ubuntu', false).kernelMetaPackage).toBe('linux-image-virtual')
  expect(debianNames('aarch64', 'debian', true)).toEqual({
    architecture: 'arm64',
    libraryFolder: 'aarch64-linux-gnu',
    kernelMetaPackage: 'linux-image-cloud-arm64',
    compiler: 'aarch64-linux-gnu-gcc',
    compilerPackage: 'gcc-aarch64-linux-gnu',
  })
  expect(debianNames('x86_64', 'debian', true).compilerPackage).toBe('gcc-x86-64-linux-gnu')
})

test.each([
  ['Ubuntu', 'ID=ubuntu\nID_LIKE=debian\n', 'ubuntu'],
  ['Linux Mint', 'ID=linuxmint\nID_LIKE="ubuntu debian"\n', 'ubuntu'],
  ['Pop!_OS', 'ID="pop"\nID_LIKE=\'ubuntu debian\'\n', 'ubuntu'],
  ['elementary OS', 'ID=elementary\nID_LIKE=ubuntu', 'ubuntu'],
  ['LMDE', 'ID=linuxmint\nID_LIKE=debian\n', 'debian'],
  ['Raspberry Pi OS', 'ID=raspbian\nID_LIKE=debian\n', 'debian'],
  ['a system that only mentions Ubuntu', '#ID=ubuntu\nVARIANT_ID=ubuntu\nID=debian\n', 'debian'],
  ['a system without os-release', '', 'debian'],
])('%s has the package names of its base', (_, osRelease, base) => {
  expect(distributionOf(osRelease)).toBe(base)
})

test('lists the kernels that a meta package depends on', () => {
  const debian = `Package: linux-image-cloud-amd64
Depends: linux-image-6.1.0-56-cloud-amd64 (= 6.1.192-2)
Description-en: Linux for x86-64 cloud (meta-package)

Package: linux-image-cloud-amd64
Depends: linux-image-6.1.0-50-cloud-amd64 (= 6.1.176-1), libc6
`
  expect(kernelPackages(debian)).toEqual([
    'linux-image-6.1.0-56-cloud-amd64',
    'linux-image-6.1.0-50-cloud-amd64',
  ])
  expect(
    kernelPackages('Depends: linux-modules-6.8.0-31-generic, linux-image-6.8.0-31-generic\n'),
  ).toEqual(['linux-image-6.8.0-31-generic'])
  expect(kernelPackages('')).toEqual([])
  const many = Array.from(
    { length: 9 },
    (_unused, index) => `Depends: linux-image-6.1.0-${index}-x`,
  )
  expect(kernelPackages(many.join('\n'))).toHaveLength(KERNELS_TRIED_MAX)
})

test('sums the size of a download', () => {
  const uris = `'http://packages.example/debian/pool/one.deb' one_5%3a1_amd64.deb 1500 SHA256:6f
'http://packages.example/debian/pool/two.deb' two_1_amd64.deb 73392 SHA256:1f
`
  expect(downloadBytes(uris)).toBe(74_892)
  expect(downloadBytes('E: Unable to locate package one')).toBe(0)
})

test('selects a package with its libraries, but no system setup packages', () => {
  const graph = `redis-server
  PreDepends: init-system-helpers
  Depends: redis-tools
redis-tools
  Depends: adduser
 |Depends: libssl3
  Depends: libressl
  Depends: libsystemd0
    libelogind0
adduser
  Depends: libpam0g
libssl3
  PreDepends: libc6
libc6
  Depends: libssl3
libsystemd0
`
  expect(withLibraries(['redis-server', 'redis-tools'], graph)).toEqual([
    ...['redis-server', 'redis-tools', 'libssl3', 'libsystemd0', 'libc6'],
  ])
  expect(withLibraries(['unknown'], '')).toEqual(['unknown'])
})
