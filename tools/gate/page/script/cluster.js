// Shows the status of the cluster's nodes in the header of the page.

const formatSize = (bytes) => (bytes >= 1e9 ? `${(bytes / 1e9).toFixed(0)} GB` : `${(bytes / 1e6).toFixed(0)} MB`);

async function drawCluster() {
  const cluster = await callGateway('/cluster', { signal: AbortSignal.timeout(ANSWER_MS) });
  noteValidSession();
  $('#members').classList.remove('unknown');
  if (Date.now() > errorUntil) {
    $('#away').hidden = cluster.leader !== null;
    $('#away').textContent = 'The cluster has no leader at the moment. Orders can be read, but not changed.';
  }
  $('#pace b').textContent = cluster.transitions_per_s === null ? '–' : number(cluster.transitions_per_s);
  $('#members').replaceChildren(...cluster.members.map((member) => {
    const away = !['leader', 'follower'].includes(member.state);
    const status = away ? member.state.replace('_', ' ')
      : member.state === 'leader' ? 'leader' : member.lag > 1000 ? `${number(member.lag)} entries behind` : 'up to date';
    const disk = member.disk_free === null ? '' : `${formatSize(member.disk_free)} free`;
    return element('li', { className: away ? 'away' : member.state === 'leader' ? 'leads' : '',
      title: `${member.address}${disk && `, ${disk}`}` },
    element('b', {}, `Node ${member.id}`), ` ${status}`, disk && element('span', { className: 'soft' }, ` · ${disk}`));
  }));
}
