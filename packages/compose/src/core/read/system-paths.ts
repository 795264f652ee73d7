/** Leaves out the parts of a host's system that files mount for a feature that is optional. */
import type { ComposeModel } from '../model/project-source.ts'
import { mapValues } from '../model/move-paths.ts'
import { type RemarksAt, valueAt } from '../model/outline.ts'

/** The paths that are left out, each with what the service then lacks. */
const LEFT_OUT: readonly (readonly [RegExp, string])[] = [
  [/^(?:\/var)?\/run\/(?:dbus|avahi-daemon|systemd)(?:\/|$)/, "Bluetooth and the host's services"],
  [/^\/dev$/, "the machine's devices"],
  [/^\/run\/udev(?:\/|$)/, 'the detection of devices'],
  [/^\/(?:usr\/src|boot)(?:\/|$)/, 'the files to build kernel modules'],
  [
    /^\/opt\/vc(?:\/|$)|^\/dev\/(?:dri(?:\/|$)|(?:vchiq|vcsm|vcsm-cma|video1[012])$)/,
    'hardware acceleration',
  ],
  [/^\/tmp\/\.X11-unix(?:\/|$)/, "the host's display"],
  [/^\/etc\/(?:passwd|group|shadow)$|^(?:\/var)?\/run\/utmp$/, "the host's users"],
  [/^\/etc\/(?:os-release|lsb-release|hostname|hosts|resolv\.conf)$/, "the host's version of it"],
  [/^\/usr\/share\/zoneinfo(?:\/|$)/, "the host's time zone"],
  [/^\/var\/log(?:$|\/(?:auth\.log|kern\.log|syslog|messages|journal)$)/, "the host's logs"],
]

export function leaveOutSystemPaths(model: ComposeModel, at: RemarksAt): ComposeModel {
  const services = mapValues(model.services, (service, name) => {
    const isKept = (key: string, source: string): boolean => {
      const [, lack] = LEFT_OUT.find(([paths]) => paths.test(source.replace(/\/$/, ''))) ?? []
      if (lack)
        at(['services', name, key], source).warn(`${source} is left out, so ${name} lacks ${lack}`)
      return lack === undefined
    }
    const volumes = service.volumes?.filter(
      ({ type, source = '' }) => type !== 'bind' || isKept('volumes', source),
    )
    const devices = (service['devices'] as readonly unknown[] | undefined)?.filter((device) =>
      isKept('devices', String(valueAt(device, 'source') ?? device).replace(/:.*/, '')),
    )
    return { ...service, ...(volumes && { volumes }), ...(devices && { devices }) }
  })
  return { ...model, services }
}
