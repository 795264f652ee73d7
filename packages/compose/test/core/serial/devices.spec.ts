import { expect, it } from 'vitest'
import { assignDevices, serialPathsOf, withSerialPorts } from '../../../src/core/serial/devices.ts'
import type { ProjectSource } from '../../../src/core/model/project-source.ts'

const [USB, ACM] = ['/dev/ttyUSB0', '/dev/ttyACM0']

it("mounts the guest's ports in place of serial devices, in each form of entry", () => {
  const services = {
    one: { devices: [`${USB}:/dev/zigbee:rw`, '/dev/fuse', `${ACM}:rw`] },
    two: { devices: [{ source: USB, target: USB }], volumes: [{ type: 'tmpfs', target: '/t' }] },
    three: {},
  }
  const port = (index: number, target: string) => ({
    ...{ type: 'bind', source: `/run/serial/${index}`, target },
  })
  expect(
    withSerialPorts({ model: { services } } as unknown as ProjectSource).model.services,
  ).toEqual({
    one: { devices: ['/dev/fuse'], volumes: [port(1, '/dev/zigbee'), port(0, ACM)] },
    two: { devices: [], volumes: [{ type: 'tmpfs', target: '/t' }, port(1, USB)] },
    three: {},
  })
})

const on = (...nodes: string[]) => nodes.map((node) => ({ path: USB, node }))

it.each([
  [{ listed: on('a') }, 'a'],
  [{ own: on('a') }, 'a'],
  [{ listed: on('b', 'a'), own: on('a') }, 'a'],
  [{ listed: on('b'), own: on('a') }, 'b'],
  [{}, 'no reachable full node lists'],
  [{ listed: on('a', 'b') }, 'several machines list'],
  [
    { listed: on('a'), ofOthers: [{ path: USB, node: 'a', project: 'hub' }] },
    'the project hub has',
  ],
])('assigns a device among %j', (known, outcome) => {
  const { devices, lacks } = assignDevices([USB], { listed: [], own: [], ofOthers: [], ...known })
  expect([...devices.map(({ node }) => node), ...lacks.map(({ message }) => message)]).toEqual([
    expect.stringMatching(`^${outcome}`),
  ])
})

it('refuses more devices than the guest has ports', () => {
  const paths = [0, 1, 2, 3, 4].map((index) => `/dev/ttyUSB${index}`)
  const listed = paths.map((path) => ({ path, node: 'a' }))
  expect(assignDevices(paths, { listed, own: [], ofOthers: [] }).lacks).toEqual([
    { message: 'a project can have at most 4 serial devices' },
  ])
})

it.each([
  '/dev/serial/by-path/pci-0000:00:14.0-usb-0:2:1.0-port0',
  '/dev/serial/by-id/usb-Espressif_USB_JTAG_serial_debug_unit_F4:12:FA:00:00:01-if00',
])('takes %s for a serial device', (source) => {
  const model = { services: { hub: { devices: [{ source, target: '/dev/zigbee' }] } } }
  expect(serialPathsOf(model as unknown as ProjectSource['model'])).toEqual([source])
})
