// The dialog with the source of a machine's definition.

import { watchAddress } from '../base/address.js';
import { formatTime } from '../base/format.js';
import { callGateway, path } from '../base/gateway.js';
import { showError } from './alerts.js';
import { closeButtons, showDialog } from './dialog.js';
import { element } from './dom.js';

/* Shows the source of a machine's definition. Without `version`, shows the latest one. */
export async function showDefinition(name, version) {
  const isWanted = watchAddress();
  const { versions } = (await callGateway('/machines')).machines.find(({ machine }) => machine === name);
  const newestFirst = versions.toSorted((a, b) => (a.version < b.version ? 1 : -1));
  const choice = element('select', { name: 'version', 'aria-label': 'Version' }, ...newestFirst.map((one) =>
    element('option', { value: String(one.version) }, `Version ${one.version}, stored ${formatTime(one.at)}`)));
  const text = element('pre', { id: 'source', tabIndex: 0 });
  const read = async () => {
    const wanted = choice.value;
    const definition = await callGateway(`/machines/${path(name)}?version=${wanted}`);
    if (wanted === choice.value) text.textContent = definition.source;
  };
  choice.value = String(version ?? newestFirst[0].version);
  choice.onchange = () => {
    text.textContent = '';
    read().catch(showError);
  };
  await read();
  if (isWanted()) showDialog(`Definition of “${name}”`, element('p', {}, choice), text, closeButtons());
}
