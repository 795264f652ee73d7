import { LOADER_SERVICE } from '@mycelium/component'
import { type NodeServices, servicesFor } from '@mycelium/component/host'
import { expect, it } from 'vitest'
import { COMPONENTS } from '../src/components.ts'
import { Composition } from '../src/composition.ts'

it('each built-in component gets only these services of the node', () => {
  const given = COMPONENTS.map((one) => {
    const members = Object.keys(servicesFor(one, {} as NodeServices, { isBuiltIn: true }))
    return [one.name, members.join(' ')]
  })
  expect(Object.fromEntries(given.filter(([, members]) => members))).toEqual({
    settings: 'configuration',
    upgrades: 'releases program',
    'network-components': 'loader program',
    'node-key': 'keepFormerKey declaredSecrets',
    machines: 'halt program',
    hosting: 'program',
    vms: 'program recordStall followStalls',
    'shared-secrets': 'declaredSecrets',
    access: 'serveCommands callAs',
    bridges: 'serveCommands callAs',
    page: 'serveCommands callAs',
    ssh: 'serveCommands callAs',
  })
})

it('refuses a second component that needs a service which changes the daemon', () => {
  const other = { name: 'other', needs: [LOADER_SERVICE.name] }
  expect(() => new Composition([...COMPONENTS, other])).toThrow(
    'the component other has the service node:loader, as network-components does',
  )
})
