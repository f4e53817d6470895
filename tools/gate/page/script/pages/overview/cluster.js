// Checks the connection and the leader for the banner of all pages, and shows the cluster's health in the overview.

import { count, number } from '../../base/format.js';
import { callGateway } from '../../base/gateway.js';
import { errorUntil, isClusterVerified } from '../../components/alerts.js';
import { $, element } from '../../components/dom.js';
import { noteValidSession } from '../../components/session.js';
import { drawConsumerBadges } from '../consumers.js';
import { drawOverview } from './overview.js';

const ANSWER_MS = 10000; // Without a response for this time, the connection counts as lost.

const formatSize = (bytes) => (bytes >= 1e9 ? `${(bytes / 1e9).toFixed(0)} GB` : `${(bytes / 1e6).toFixed(0)} MB`);

const isAway = ({ state }) => !['leader', 'follower'].includes(state);

function memberTile(member) {
  const status = isAway(member) ? member.state.replace('_', ' ')
    : member.state === 'leader' ? 'leader' : member.lag > 1000 ? `${number(member.lag)} entries behind` : 'up to date';
  return element('li', { className: `card ${isAway(member) ? 'away' : ''}` },
    element('div', { className: 'pair' }, element('b', {}, `Node ${member.id}`), ' ', element('span', { className: 'status' }, status)),
    element('div', { className: 'pair soft small' }, element('span', { className: 'whole' }, member.address),
      member.disk_free !== null && element('span', {}, `${formatSize(member.disk_free)} free`)));
}

function drawHealth(tone, text) {
  const wasVerified = isClusterVerified();
  $('#health').dataset.tone = tone;
  $('#health').textContent = text;
  $('#members').classList.toggle('unknown', tone === 'over');
  if (isClusterVerified() === wasVerified) return;
  drawOverview();
  drawConsumerBadges();
}

function drawUnknownHealth({ status }) {
  drawHealth('over', status === 503 ? 'Unreachable' : 'Unknown');
  $('#pace b').textContent = '–';
  for (const one of document.querySelectorAll('#members .status')) one.textContent = 'unknown';
}

export async function drawCluster() {
  const cluster = await callGateway('/cluster', { signal: AbortSignal.timeout(ANSWER_MS) }).catch((error) => {
    drawUnknownHealth(error);
    throw error;
  });
  noteValidSession();
  if (Date.now() > errorUntil) {
    $('#away').hidden = cluster.leader !== null;
    $('#away').textContent = 'The cluster has no leader at the moment. Orders can be read, but not changed.';
  }
  $('#pace b').textContent = cluster.transitions_per_s === null ? '–' : number(cluster.transitions_per_s);
  $('#members').replaceChildren(...cluster.members.map(memberTile));
  const away = cluster.members.filter(isAway).length;
  if (cluster.leader === null) drawHealth('bad', 'No leader');
  else if (away > 0) drawHealth('warn', `${count(away, 'node')} unavailable`);
  else drawHealth('good', 'All nodes are up');
}
