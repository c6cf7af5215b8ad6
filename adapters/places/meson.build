subdir('machine')
subdir('pod')
subdir('server')
