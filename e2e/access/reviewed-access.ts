/**
 * The least grant with which each built-in command runs from the network, if its target is in the
 * namespace `shop`. `both` needs `admin` there and on the network, and `local` never runs.
 *
 * Before you move a command out of `local`, check that no input, result or error reaches further
 * than its rule: paths and ports of the machine, a second object, or another namespace's data.
 */
const REVIEWED = {
  anyone: `
    ca.show ssh.add ssh.list ssh.remove ssh.show
    access.login access.logout access.whoami key.create key.list key.remove namespace.list
    house.list https.list network.list page.credentials page.passkeys page.show vm.list`,
  'shop=read': `
    project.list snapshot.list vm.costs vm.reach`,
  'shop=operate': `
    project.logs project.restart project.start project.stop project.update project.volumes
    project.check-updates project.schedule
    snapshot.take vm.console vm.reboot vm.show vm.start vm.stop`,
  'shop=admin': `
    network.create network.remove
    project.engine vm.connect vm.screen
    project.copy project.deploy project.exec project.failover project.files project.passwords
    project.plan project.remove project.remove-files project.remove-volume snapshot.remove
    backup.read https.renew project.https project.deploy-log project.file
    project.deploy-git project.plan-git
    project.deploy-text project.plan-text snapshot.rollback vm.delete vm.protect vm.rules
    vm.accept-loss`,
  'network=read': `
    alerts.list bridge.list backup.show domain.show events.list load.show overview.show
    bridge.backups ceph.show edge.show machines.losses process.list task.grants
    component.list image.list links.list machines.show members.list nodes placement.capacity
    placement.plan secrets.list settings.rollout status upgrades.status volume.list volume.show`,
  'network=operate': `
    backup.run house.accept placement.move process.logs process.move vm.failover vm.migrate`,
  'network=admin': `
    ca.renewals secrets.accept project.schedule-all
    bridge.accept bridge.commands bridge.export bridge.import bridge.invite bridge.remove
    bridge.allow-deletion bridge.set bridge.unexport bridge.unimport
    process.attach process.change process.kill process.pipe task.grant task.revoke
    edge.add edge.remove vm.delete-copy
    vpn.add vpn.disable vpn.enable vpn.list vpn.remove
    code.create domain.remove page.invite page.off page.on ssh.off ssh.on
    audit.show audit.verify house.range image.remove image.upload machines.cancel-reboots
    machines.resume-all machines.shutdown
    machines.drain machines.reboot machines.resume namespace.create namespace.remove namespace.set
    node.auto node.demote node.promote node.set person.add person.invite person.list person.remove
    person.set revoke share.add share.list share.remove token.create token.list token.revoke`,
  both: `
    vm.create vm.plan`,
  local: `
    ca.replace links.check process.run task.map
    alerts.add alerts.remove alerts.test domain.set
    approve backup.check backup.list backup.off backup.passphrase backup.pause
    backup.prune backup.remove backup.restore backup.test backup.to bench.net bridge.tunnel
    component.add component.remove config.show decisions.list decisions.refound
    endpoint.close endpoint.list endpoint.open etcd.admit etcd.revoke etcd.status evidence.export
    house.reserve-shared house.route
    evidence.list house.publish house.unpublish identity.backup identity.restore identity.rotate
    identity.show image.import init join kubernetes.admit kubernetes.disable kubernetes.enable
    kubernetes.kubeconfig kubernetes.status kv.backup kv.compare kv.get kv.restore kv.txn kv.watch
    lease.list leave log.level log.show members.change node.type place.add place.list place.remove
    propose reject rejoin service.deregister service.find service.list service.register
    settings.history settings.rollback settings.set settings.unset snapshot.clone task.run trust
    upgrades.apply upgrades.finish upgrades.pause upgrades.resume upgrades.skip upgrades.undo
    upgrades.renew vm.scrub
    vm.change vm.verify volume.accept-loss volume.attach volume.change volume.create volume.delete
    volume.detach volume.resize volume.scrub volume.change-engine ceph.add ceph.remove
    etcd.reset node.replace-key`,
}

export type Level = keyof typeof REVIEWED
export const LEVELS = Object.keys(REVIEWED) as Level[]

/** Returns the sorted names of the commands of these levels. */
export const commandsOf = (levels: readonly Level[]): string[] =>
  levels.flatMap((level) => REVIEWED[level].trim().split(/\s+/)).sort()
