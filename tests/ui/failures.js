'use strict';

exports['the death of the leader, of the majority and of the node are said'] = async ({ page, members, node }) => {
  const { leader: name } = await node.get('status/node');
  const leader = members.find((member) => member.name === name);
  const [here, other] = members.filter((member) => member !== leader);
  await node.put('kv/kept', 'still readable');
  await page.open(here, 'overview');
  await page.sees('.members tr:has(.accent)', name);

  await leader.kill();
  await page.sees('.problems', 'If one more voter fails');
  await page.sees('.problems .bad', name);
  await page.sees('.members tr:first-child:has(.bad)', name);
  await page.screenshot('member-down');

  await other.kill();
  await page.sees('#banner', 'The cluster has no leader');
  await page.sees('.figures', 'None');
  await page.screenshot('no-leader');
  await page.open(here, 'keys?key=kept');
  await page.sees('.code', 'still readable');

  await here.kill();
  await page.sees('#banner', 'The node is not responding');
  members.forEach((member) => member.start());
  await page.sees('#standing', 'Live');
  await page.misses('#banner .notice');
};
