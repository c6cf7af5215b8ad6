subdir('cli')
subdir('xv')
subdir('simulator')
subdir('quorate')
