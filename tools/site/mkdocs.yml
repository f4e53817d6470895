# The script `build` adds the folders and the navigation.
site_name: Quorder
strict: true
use_directory_urls: false
theme:
  name: material
  custom_dir: theme
  font: false  # The default fonts would be loaded from another host.
  icon: {logo: material/state-machine}
  features: [content.code.copy, navigation.footer, navigation.tabs]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: indigo
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: indigo
      toggle: {icon: material/weather-sunny, name: Switch to light mode}
extra_css: [site.css]
markdown_extensions: [attr_list]
plugins:
  - search:
      separator: '[\s\-\.,:;()`"]+'
