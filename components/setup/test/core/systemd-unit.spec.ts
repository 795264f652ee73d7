import { execFileSync } from 'node:child_process'
import { REBOOT_UNIT } from '@mycelium/component'
import { describe, expect, it } from 'vitest'
import {
  isUnitOf,
  KUBERNETES_DROP_IN,
  NEEDRESTART_FILE,
  optionsIn,
  PACKAGE_DROP_IN,
  renderRebootUnits,
  renderUnit,
  renderWritable,
} from '../../src/core/systemd-unit.ts'

const init = {
  command: ['/usr/bin/node', '/opt/my "apps"/100% $HOME/bin.js', 'up'],
  dataFolder: '/var/lib/mycelium',
  needs: ['/usr/bin/node', '/homework', '/opt/tmp/root'],
  uid: 0,
}
const unit = renderUnit(init)

describe('the systemd unit', () => {
  it('kills only the daemon, and preserves the runtime directory for VM hosts', () => {
    expect(unit).toMatch(/^KillMode=process$/m)
    expect(unit).toMatch(/^RuntimeDirectoryPreserve=yes$/m)
    expect(unit).toMatch(/^NoNewPrivileges=yes$/m)
  })

  it('gives guests access to their images, devices and CPU time', () => {
    // Images are built in the cache directory, because homes are hidden and the rest is read-only.
    expect(unit).toMatch(/^CacheDirectory=mycelium$/m)
    expect(unit).toMatch(/^Environment=XDG_CACHE_HOME=\/var\/cache$/m)
    expect(unit).toMatch(/^Delegate=cpu$/m)
    expect(unit).not.toMatch(/^(?:ProtectClock|ProtectControlGroups|PrivateDevices|DeviceAllow)=/m)
  })

  it('starts the unit of root that reboots, and that only for a request of this boot', () => {
    const { path, service } = renderRebootUnits('/srv/100% "mine"/reboot-requests')
    expect(unit).toContain(`\nWants=${REBOOT_UNIT}.path\n`)
    expect(path).toContain('\nPathExists=/srv/100%% "mine"/reboot-requests/%b\n')
    expect(service).toMatch(/^ExecStart=systemctl reboot$/m)
  })

  it('lets tar unpack the packages of guests', () => {
    expect(unit).not.toMatch(/^(?:RestrictSUIDSGID|DynamicUser|SystemCallFilter)=/m)
  })

  it('is restarted however often it fails', () => {
    expect(unit).toMatch(/^StartLimitIntervalSec=0\n.*^\[Service\].*^Restart=always$/ms)
  })

  it('keeps guests out of swap, and follows the clock without waiting for NTP', () => {
    for (const text of [unit, PACKAGE_DROP_IN.text]) {
      expect(text).toMatch(/^After=time-sync\.target$.*^\[Service\].*^MemorySwapMax=0$/ms)
      expect(text).toContain('\nCPUWeight=1000\nIOWeight=1000\nMemoryMin=512M\n')
      expect(text).not.toMatch(/^(?:Wants|Requires)=.*time/m)
    }
  })

  it('is the only unit that needrestart is told to leave alone', () => {
    // needrestart evaluates the file as Perl, after its own exceptions.
    const program = `my %nrconf = (override_rc => { qr(^dbus) => 0 }); eval shift; die $@ if $@;
      my %restarts = %{$nrconf{override_rc}};
      for my $unit (@ARGV) {
        print "$unit " if grep { $unit =~ /$_/ && !$restarts{$_} } keys %restarts;
      }`
    const units = ['dbus.service', 'mycelium.service', 'mycelium-x.service', 'myceliumXservice']
    expect(execFileSync('perl', ['-e', program, NEEDRESTART_FILE.text, ...units]).toString()).toBe(
      'dbus.service mycelium.service ',
    )
  })

  it('has no restriction that the drop-in for Kubernetes leaves in force', () => {
    const dropIn = KUBERNETES_DROP_IN.split('\n')
    const restrictions = /^(?:NoNew|Private|Protect|Restrict|Lock|Capability|SystemCall)\w+/gm
    const lifted = unit
      .match(restrictions)
      ?.map((name) => `${name}=${name === 'CapabilityBoundingSet' ? '~' : 'no'}`)
    expect(dropIn).toEqual(expect.arrayContaining([...lifted!, 'TasksMax=infinity']))
  })

  it('hides home and temporary directories that the daemon does not need', () => {
    expect(unit).toMatch(/^ProtectHome=yes$/m)
    expect(unit).toMatch(/^PrivateTmp=yes$/m)
  })

  it.each([
    ['/home/pi/.nvm/node', ['PrivateTmp=yes', 'ProtectHome=read-only']],
    ['/root', ['PrivateTmp=yes', 'ProtectHome=read-only']],
    ['/run/user/1000/web.sock', ['PrivateTmp=yes', 'ProtectHome=read-only']],
    ['/tmp/node', ['ProtectHome=yes']],
    ['/var/tmp/node', ['ProtectHome=yes']],
  ])('does not hide %s from a daemon that needs it', (path, lines) => {
    for (const other of [{ needs: [path] }, { dataFolder: path }]) {
      expect(renderUnit({ ...init, ...other }).match(/^(PrivateTmp|ProtectHome)=.*/gm)).toEqual(
        lines,
      )
    }
  })

  it("runs as the node's owner, without the directories of root's node", () => {
    const own = renderUnit({ ...init, uid: 1_000 })
    expect(own).toMatch(/^User=1000$/m)
    expect(own).not.toMatch(/^(State|Runtime)Directory=/m)
  })

  it('can write only to its data and to mounted shares, which may be missing', () => {
    expect(unit.match(/(?<=^ReadWritePaths=).*/gm)).toEqual(['/var/lib/mycelium', '-/mnt'])
    expect(unit).toMatch(/^ProtectSystem=strict$/m)
  })

  it('is recognised by its data directory', () => {
    expect(isUnitOf(unit, '/var/lib/mycelium')).toBe(true)
    expect(isUnitOf(unit, '/var/lib')).toBe(false)
  })

  it.each([
    ['/srv/nas', '/srv/nas', 'ReadWritePaths=-/srv/nas'],
    ['/a b\n%', '/a', 'ReadWritePaths="-/a b\\n%%"'],
    ['/nas', '/home/pi/nas', 'ReadWritePaths=-/nas\nProtectHome=read-only'],
    ['/tmp/a', '/tmp/a', 'ReadWritePaths=-/tmp/a\nPrivateTmp=no\nReadWritePaths=/tmp /var/tmp'],
  ])('gets a drop-in that makes %j writable', (directory, real, lines) => {
    expect(renderWritable(directory, real)).toBe(`[Service]\n${lines}\n`)
  })

  it('allows the packet sockets that LAN addresses need', () => {
    expect(unit).not.toMatch(/RestrictAddressFamilies|CAP_NET_|CapabilityBoundingSet=[^~]/)
  })

  it('does not escape a dollar sign where systemd expands no variables', () => {
    expect(renderUnit({ ...init, dataFolder: '/srv/$1' })).toContain('ReadWritePaths="/srv/$1"\n')
  })

  it('quotes each word of the command so that it is passed unchanged', () => {
    expect(unit).toContain('ExecStart=/usr/bin/node "/opt/my \\"apps\\"/100%% $$HOME/bin.js" up\n')
  })
})

describe('the options in a unit', () => {
  const unitWith = (...args: string[]): string =>
    renderUnit({ ...init, command: [...init.command, ...args] })

  it('are read as they were written, apart from the directories', () => {
    const odd = '/a=b "c"\\n\n100%% $$HOME\\'
    const args = [`--peer=${odd}`, '--no-vms', '--mdns']
    const written = unitWith('--data-dir', '/srv/up', '--config-dir', odd, ...args)
    expect(optionsIn(written)).toEqual({ configFolder: odd, args })
    for (const text of [unit, '']) expect(optionsIn(text)).toEqual({ args: [] })
  })

  it('are replaced by name', () => {
    const written = unitWith('--listen=a', '--mdns', '--listen=b', '--peer=c', '--no-vms')
    expect(optionsIn(written, ['--listen=d', '--mdns']).args).toEqual(['--peer=c', '--no-vms'])
  })

  it('may have been written by hand', () => {
    const text = 'ExecStart=/bin/node --jitless /bin.js up --listen a \\\n  --mdns\nUser=1\n'
    expect(optionsIn(text).args).toEqual(['--listen=a', '--mdns'])
  })
})
