# d3 comes from Debian's node-d3, which tools/setup installs.
incident_page = custom_target('incident_page',
  input: ['page/page.html', 'page/page.css', 'page/page.js', '/usr/share/nodejs/d3/dist/d3.min.js'],
  output: 'embedded_page.cpp',
  command: [find_program('embed.py'), '@INPUT@', '@OUTPUT@'])
# A library of its own, so that a change of the page compiles nothing else.
incident_page_lib = static_library('incident_page', incident_page, cpp_args: '-Wno-overlength-strings')

incident_lib = static_library('incident', 'account.cpp', 'describe.cpp', 'incident.cpp', 'page.cpp', 'summary.cpp',
  include_directories: root, link_with: [replay_lib, incident_page_lib], dependencies: [light, json],
  override_options: together)
