# The script `build` adds the folders and the navigation.
site_name: Quorder
strict: true
use_directory_urls: false
theme:
  name: readthedocs
  custom_dir: theme
  highlightjs: false  # It would be loaded from another host.
  navigation_depth: 2
extra_css: [site.css]
markdown_extensions: [attr_list]
plugins:
  - search:
      separator: '[\s\-\.,:;()`"]+'
